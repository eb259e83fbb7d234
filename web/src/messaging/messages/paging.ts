// Pages through message history in both directions. Reactions and polls are fetched with each page to
// avoid layout shifts.

import type { Signal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import type { Event } from '@kith/sdk/types';
import {
  applyEvent,
  firstSeq,
  fromPage,
  lastSeq,
  messagesOf,
  appendPage,
  prependPage,
  type Log,
  type Page,
} from '@kith/sdk/log';
import { onEvent, pageSize, reactions } from '../../store/sync.ts';
import { fetchPolls } from './polls.ts';

type PageCursor = { before: number } | { after: number } | { around: number } | { at: number };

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

/**
 * read fetches a history page with its reactions and polls, then applies any edits and deletions that
 * arrived during the fetch.
 */
async function read(conversation: number, where: PageCursor): Promise<Page> {
  const meanwhile: Event[] = [];
  const stop = onMessageChanges(conversation, (event) => meanwhile.push(event));
  try {
    const answer = await call('Messages.History', { conversation_id: conversation, limit: pageSize, ...where });
    const messages = messagesOf(fromPage(answer));
    await Promise.all([
      reactions.load(
        conversation,
        messages.map((m) => m.seq),
      ),
      fetchPolls(conversation, messages),
    ]);
    return { ...answer, events: [...meanwhile.reduce(applyEvent, fromPage(answer)).rows] };
  } finally {
    stop();
  }
}

/**
 * loadMore extends a log by one page, or loads the latest page into an empty log. It does nothing if the
 * same load is in flight, and throws if the request fails.
 */
export async function loadMore(conversation: number, log: Signal<Log>, way: 'before' | 'after') {
  const end = () => (way === 'before' ? firstSeq(log.value) : lastSeq(log.value));
  const from = end();
  const key = `${conversation} ${way}`;
  if (!log.value[way] || (from === undefined && way === 'after') || loading.has(key)) return;
  loading.add(key);
  try {
    const next = await read(
      conversation,
      way === 'before' ? { before: from ?? Number.MAX_SAFE_INTEGER } : { after: from! },
    );
    if (end() !== from) return; // The log changed, so this page is no longer adjacent to it.
    log.value = way === 'before' ? prependPage(log.value, next) : appendPage(log.value, next);
  } finally {
    loading.delete(key);
  }
}
const loading = new Set<string>();

/** loadAround fetches the history around a seq (`around`) or a timestamp (`at`). */
export const loadAround = async (conversation: number, where: { around: number } | { at: number }): Promise<Log> =>
  fromPage(await read(conversation, where));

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
