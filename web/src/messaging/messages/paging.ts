// Pages through message history in both directions. Reactions and polls are fetched with each page to
// avoid layout shifts.

import { firstSeq, lastSeq, type Log, type Message } from '@kith/sdk/log';
import type { Event } from '@kith/sdk/types';
import { kith } from '../../api/client.ts';
import { onEvent, reactions, type DetachedLog } from '../../store/sync.ts';
import { fetchPolls } from './polls.ts';

/**
 * onMessageChanges subscribes to events that may edit or delete a conversation's messages. It returns a
 * function that unsubscribes.
 */
export const onMessageChanges = (conversation: number, what: (event: Event) => void) =>
  onEvent((e) => {
    if (
      (e.type === 'MessagesHidden' ? e.body.conversation_id : e.conversation) === conversation &&
      e.type !== 'MessageSent'
    )
      what(e as Event);
  });

const prefetchFor = (conversation: number) => (messages: Message[]) =>
  Promise.all([
    reactions.load(
      conversation,
      messages.map((m) => m.seq),
    ),
    fetchPolls(conversation, messages),
  ]);

/**
 * loadMore extends a log by one page, or loads the latest page into an empty log. It does nothing if the
 * same load is in flight, and throws if the request fails.
 */
export async function loadMore(conversation: number, log: DetachedLog, way: 'before' | 'after') {
  const key = `${conversation} ${way}`;
  if (loading.has(key)) return;
  loading.add(key);
  try {
    await kith.state.loadMore(conversation, log, way, prefetchFor(conversation));
  } finally {
    loading.delete(key);
  }
}
const loading = new Set<string>();

/** loadAround fetches the history around a seq (`around`) or a timestamp (`at`). */
export const loadAround = (conversation: number, where: { around: number } | { at: number }): Promise<Log> =>
  kith.state.loadAround(conversation, where, prefetchFor(conversation));

/**
 * mergeWithLatest joins an older range of history to the latest range. It returns undefined if there is a
 * gap between them.
 */
export function mergeWithLatest(part: Log, tail: Log): Log | undefined {
  const from = firstSeq(tail);
  if (part.after && (from === undefined || (lastSeq(part) ?? 0) < from)) return undefined;
  return {
    rows: [...part.rows.filter((r) => r.seq < (from ?? Infinity)), ...tail.rows],
    before: part.before,
    after: false,
  };
}
