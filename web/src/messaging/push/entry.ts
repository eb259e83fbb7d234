// The push code in the initial bundle. It reports foreground state to the server, and loads the rest.

import { effect, signal } from '@preact/signals';
import { kith } from '../../api/client.ts';
import { deviceStorage, session } from '../../api/session.ts';
import { navigate } from '../../route.ts';
import { notificationsEnabled, offerAnswered } from './preferences.ts';
import { nativeApp } from '../../api/platform.ts';

/**
 * Storage key for the account that owns the push subscription. Tabs can use different accounts, but a
 * browser has only one subscription.
 */
const place = 'kith-push';
const who = () => `${session()?.tenant}/${session()?.user}`;

/** pushEnabled is true if the current user has turned on notifications in this browser. */
export const pushEnabled = signal(false);

function readWanted() {
  try {
    pushEnabled.value = deviceStorage().getItem(place) === who();
  } catch {
    /* Storage is blocked, so service workers and push are unavailable. */
  }
}

export function setPushEnabled(on: boolean) {
  if (on) deviceStorage().setItem(place, who());
  else if (pushEnabled.value) deviceStorage().removeItem(place);
  pushEnabled.value = on;
}

/**
 * stopPush unsubscribes on sign-out, so that the browser's next user does not see this account's
 * notifications.
 */
export async function stopPush() {
  notificationsEnabled.value = false;
  offerAnswered.value = false;
  if (pushEnabled.value) await import('./device.ts').then((m) => m.unsubscribe()).catch(() => {}); // The server also deletes the token on sign-out.
}

export function startPush() {
  const looking = signal(false);
  const look = () => {
    looking.value = document.visibilityState === 'visible' && document.hasFocus();
  };
  for (const type of ['focus', 'blur', 'visibilitychange']) addEventListener(type, look);
  look();
  effect(() => {
    void pushEnabled.value; // Resend when push is enabled; the server ignores users without a token.
    kith.setFocused((nativeApp?.foreground ?? looking).value);
  });
  navigator.serviceWorker?.addEventListener('message', (event) => {
    if (event.data.to) navigate(event.data.to);
  }); // A notification was clicked.
  addEventListener('storage', readWanted);
  readWanted();
  import('./alerts.ts').catch(() => {}); // It loads device.ts. If offline, the next page load retries.
}
