// Keeps a screen's state while the user is elsewhere. The state is in memory, so a reload resets it.
// Hidden screens are not kept mounted, because each would hold its messages in the DOM and its subscriptions on the server.

import { signal, type Signal } from '@preact/signals';
import { useCallback } from 'preact/hooks';

const values = new Map<string, Signal<unknown>>();

/** remembered replaces useSignal for state that must outlive its component, such as a selected tab or a query. */
export function remembered<T>(key: string, initial: T): Signal<T> {
  if (!values.has(key)) values.set(key, signal(initial));
  return values.get(key) as Signal<T>;
}

const positions = new Map<string, number>();

/** How long a list may take to load its rows, in ms. A later jump to the old position would surprise the user. */
const maxRestoreDelay = 2000;

/** useScrollMemory returns a ref for a scroll container. Each key has its own scroll position. */
export const useScrollMemory = (key: string) =>
  useCallback((box: HTMLElement | null) => (box ? rememberScroll(box, key) : undefined), [key]);

function rememberScroll(box: HTMLElement, key: string) {
  let deadline = Date.now() + maxRestoreDelay; // Until then, the position is being restored.
  let wasHidden = true;
  const restore = () => {
    const isHidden = !box.clientHeight; // On a phone, an open chat hides the list.
    if (wasHidden && !isHidden) deadline = Date.now() + maxRestoreDelay;
    wasHidden = isHidden;
    if (isHidden || Date.now() > deadline) return;
    const top = positions.get(key) ?? 0;
    box.scrollTop = top;
    if (Math.abs(box.scrollTop - top) < 1) deadline = 0;
  };
  const save = () => {
    if (box.clientHeight && Date.now() > deadline) positions.set(key, box.scrollTop);
  };
  const cancelRestore = () => {
    deadline = 0;
  };
  const stop = new AbortController();
  const options = { signal: stop.signal, passive: true };
  const sizes = new ResizeObserver(restore);
  const rows = new MutationObserver(() => deadline && restore());
  sizes.observe(box);
  rows.observe(box, { childList: true, subtree: true });
  box.addEventListener('scroll', save, options);
  for (const type of ['wheel', 'pointerdown', 'keydown']) box.addEventListener(type, cancelRestore, options);
  return () => {
    sizes.disconnect();
    rows.disconnect();
    stop.abort();
  };
}
