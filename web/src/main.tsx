// App entry point: loads the language, restores the session and renders the current route.

import { render } from 'preact';
import './ui/kith.css';
import './features.ts';
import './store/requesters.ts';
import './ui/appearance.ts';
import { serverOrigin } from './api/platform.ts';
import { adoptSession, consumeSignInLink, inPortal, replacesSession, session } from './api/session.ts';
import { App } from './app/app.tsx';
import { preferredLanguage, setLanguage } from './i18n/index.ts';
import { startSession } from './identity/accounts/start-session.ts';
import { readRoute, route, type Route } from './route.ts';
import { handleShortcut } from './shortcuts.ts';
import { firstRenders, sessionStarts, standalonePages } from './slots/shell.ts';
import { guardFirstClick } from './ui/clickjacking.ts';
import { guardDoubleTaps } from './ui/double-tap.ts';
import { ignoreImeKeys } from './ui/ime.ts';
import { trackActivePane } from './ui/keyboard.ts';
import { listenForLongPress } from './ui/long-press.ts';
import { closeMenu } from './ui/menu.tsx';
import { closeSheetOnBack } from './ui/sheet.tsx';
import { unlockAudio } from './ui/tones.ts';
import { me } from './store/state.ts';
import { loadAllStrings } from './i18n/strings.ts';

/**
 * followLink signs in with the token in the URL and reports whether it succeeded. Anyone can send a
 * sign-in link, so replacing an existing session requires confirmation.
 */
async function followLink(back?: string): Promise<boolean> {
  const next = consumeSignInLink(back);
  if (!next) return false;
  const asks = replacesSession(next);
  if (!asks && (await adoptSession(next))) return true;
  readRoute();
  void import('./identity/accounts/switch-account.ts').then((m) => (asks ? m.askToSwitch(next) : m.refuseLink()));
  return false;
}

function startServiceWorker(): void {
  if (serverOrigin() !== location.origin) return; // The Kith app contains the client's files.
  if (import.meta.env.PROD && 'serviceWorker' in navigator) import('./offline.ts').catch(() => {}); // If offline, the next page load retries.
}

/** prefetchStrings loads the remaining strings once the user leaves the chat list, so that features need not wait. */
function prefetchStrings({ at }: Route): void {
  if (me.peek() && at !== 'chats') loadAllStrings().catch(() => {}); // The first feature that needs them retries.
}

async function begin() {
  await setLanguage(preferredLanguage());
  const page = standalonePages.first();
  if (page) return page;
  const linked = location.hash.length > 2;
  const signedIn = await followLink();
  if (session()) await startSession();
  render(<App />, document.getElementById('kith')!);
  firstRenders.all();
  route.subscribe(prefetchStrings);
  guardFirstClick(linked && (!signedIn || route.value.at !== 'chats'));
}

ignoreImeKeys();
trackActivePane();
sessionStarts.add(startServiceWorker);
listenForLongPress();
closeSheetOnBack();
guardDoubleTaps();
unlockAudio();
if (!inPortal) addEventListener('keydown', handleShortcut);
addEventListener('hashchange', async (event) => {
  closeMenu();
  if (await followLink(new URL(event.oldURL).hash)) location.reload(); // A sign-in link was opened in the running app.
});
void begin();
