// Tracks how far the other members of a group have read. Groups do not broadcast read markers, so the client polls.

import { call, connected } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import { perConversation } from './per-conversation.ts';

/** The first and the longest interval between two requests, in ms. Most messages are read soon or much later. */
const intervals = { first: 1000, longest: 15_000 };

/** groupReadThrough holds the highest seq that another member is known to have read. */
export const groupReadThrough = perConversation(0);

/**
 * watchGroupReading finds out whether the user's message at `seq` has a reader. If `live` is set, it keeps asking
 * while the page is visible, until there is one. It returns a function that stops.
 */
export function watchGroupReading(conversation_id: number, seq: number, live: boolean): () => void {
  const through = groupReadThrough(conversation_id);
  let interval = intervals.first;
  let stopped = false;
  let timer = setTimeout(poll);

  function poll() {
    if (through.peek() >= seq) return;
    if (!connected.peek() || document.hidden) return schedule();
    throttled(async () => {
      if (stopped) return;
      const reply = await call('Receipts.ReadThrough', { conversation_id, seq }).catch(() => undefined);
      through.value = Math.max(through.peek(), reply?.seq ?? 0);
      interval = Math.min(interval * 1.25, intervals.longest);
      if (live && !reply?.unavailable) schedule();
    });
  }

  function schedule() {
    if (!stopped) timer = setTimeout(poll, interval);
  }

  return () => {
    stopped = true;
    clearTimeout(timer);
  };
}
