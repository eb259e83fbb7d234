// Loads more of a log in either direction, with everything that is drawn beside a message, so
// that nothing moves when it is there.

import type { Signal } from '@preact/signals';
import { call } from '../api/socket.ts';
import type { Event } from '../api/types.gen.ts';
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
} from '../store/log.ts';
import { onEvent, pageSize } from '../store/sync.ts';
import { fetchPolls } from './polls.ts';
import { fetchReactions } from './reactions.tsx';

type PageCursor = { before: number } | { after: number } | { around: number } | { at: number };

/** onMessageChanges tells of the events that may change or delete the messages of a conversation, until the returned function is called. */
export const onMessageChanges = (conversation: number, what: (event: Event) => void) =>
  onEvent((e) => {
    if (
      (e.type === 'MessagesHidden' ? e.body.conversation_id : e.conversation) === conversation &&
      e.type !== 'MessageSent'
    )
      what(e as Event);
  });

/** read asks for a page and for what belongs to its messages. It applies what is edited and deleted meanwhile. */
async function read(conversation: number, where: PageCursor): Promise<Page> {
  const meanwhile: Event[] = [];
  const stop = onMessageChanges(conversation, (event) => meanwhile.push(event));
  try {
    const answer = await call('Messages.History', { conversation_id: conversation, limit: pageSize, ...where });
    const messages = messagesOf(fromPage(answer));
    await Promise.all([
      fetchReactions(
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

/** loadMore loads the page before or after a log, and the newest for an empty one. It does nothing while one is on its way, and throws if that is refused. */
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
    if (end() !== from) return; // A newer page has taken the log's place: this one does not touch it.
    log.value = way === 'before' ? prependPage(log.value, next) : appendPage(log.value, next);
  } finally {
    loading.delete(key);
  }
}
const loading = new Set<string>();

/** loadAround returns the part of a log with a message in its middle, or with the first one from a time on. */
export const loadAround = async (conversation: number, where: { around: number } | { at: number }): Promise<Log> =>
  fromPage(await read(conversation, where));

/** mergeWithLatest joins a part that was read elsewhere with the newest part, if they touch. */
export function mergeWithLatest(part: Log, tail: Log): Log | undefined {
  const from = firstSeq(tail);
  if (part.after && (from === undefined || (lastSeq(part) ?? 0) < from)) return undefined;
  return {
    rows: [...part.rows.filter((r) => r.seq < (from ?? Infinity)), ...tail.rows],
    before: part.before,
    after: false,
  };
}
