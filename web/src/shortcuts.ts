// Global keyboard shortcuts. Components handle their own keys; app/settings/shortcuts.tsx shows the full list.

import { navigate, route, toAsk, toChat, toChatAsLeft, toStaff, toTribe } from './route.ts';
import { showsResults, focusSearch } from './store/search.ts';
import { chats } from './store/state.ts';
import { acceptsText, redirectTyping } from './ui/keyboard.ts';
import { openSheet } from './ui/sheet.tsx';
import { isBehindPanel } from './ui/side-panel.tsx';

const openShortcuts = async (): Promise<void> =>
  openSheet((await import('./app/settings/shortcuts.tsx')).ShortcutSheet);

export function handleShortcut(event: KeyboardEvent) {
  if (event.repeat && ['Enter', ' '].includes(event.key) && event.target instanceof HTMLButtonElement)
    event.preventDefault(); // The key was already held down when this button gained focus.
  if (event.defaultPrevented || document.querySelector('dialog[open], :popover-open')) return; // Dialogs and menus handle their own keys.
  redirectTyping(event);
  const act = actionOf(event);
  if (!act) return;
  event.preventDefault();
  act();
}

function actionOf({ key, code, altKey, ctrlKey, metaKey, shiftKey }: KeyboardEvent): (() => unknown) | undefined {
  const isF = /^[ -~]$/.test(key) ? key.toLowerCase() === 'f' : code === 'KeyF'; // Also on a Cyrillic layout.
  if ((metaKey || ctrlKey) && key === 'k') return focusSearch;
  if ((metaKey || ctrlKey) && isF && !altKey && !shiftKey) return chatSearchAction();
  if ((metaKey || ctrlKey) && key === '/') return openShortcuts;
  if (key === '?' && !acceptsText(document.activeElement!)) return openShortcuts;
  if (altKey && key === 'ArrowDown') return () => step(1);
  if (altKey && key === 'ArrowUp') return () => step(-1);
  return key === 'Escape' ? back : undefined;
}

/** chatSearchAction leaves Ctrl+F to the browser if no chat is visible, or if its search bar already has the focus. */
function chatSearchAction() {
  const button = document.querySelector<HTMLElement>('[aria-keyshortcuts~="Control+F"]');
  if (!button || isBehindPanel(button) || document.activeElement!.closest('.chat-search')) return undefined;
  return () => button.click();
}

/** step opens the next (1) or previous (-1) chat in the list. */
function step(by: 1 | -1) {
  const at = route.value;
  const now =
    at.at === 'chat'
      ? chats.value.findIndex((d) => d.conversation_id === at.conversation)
      : by > 0
        ? -1
        : chats.value.length;
  const next = chats.value[now + by];
  if (next) navigate(toChatAsLeft(next.conversation_id!));
}

/**
 * back navigates up one level, for example from chat details to the chat, and from the chat to its row in
 * the list.
 */
function back() {
  const at = route.value;
  const up = document.querySelector<HTMLElement>(':is(.side-panel, .one-post) > .bar > a'); // Closes a panel or post.
  if (up) return up.click();
  if (at.at === 'tribes' && at.path[0])
    return navigate(at.path[1] && Number(at.path[0]) ? toTribe(at.path[0]) : toTribe());
  if (at.at === 'staff' && at.page) return navigate(toStaff('', at.tribe));
  if (at.at === 'ask' && at.who) return navigate(toAsk());
  if (at.at !== 'chat') return navigate('#/');
  const row = () => document.querySelector<HTMLElement>(`.dialogs [href="${toChat(at.conversation)}"]`);
  if (!showsResults.value)
    addEventListener('hashchange', () => requestAnimationFrame(() => row()?.focus()), { once: true }); // Search results restore focus themselves.
  navigate('#/');
}
