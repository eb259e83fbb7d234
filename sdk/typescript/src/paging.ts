// Pages through a chat's history. A page may predate the changes that arrive during its request, so they are applied to it.

import type { Signal } from '@preact/signals-core';
import type { Core } from './core.ts';
import { appendPage, firstSeq, fromPage, lastSeq, mergeLatest, messagesOf, prependPage } from './log.ts';
import type { Log, Message } from './log.ts';
import { pageSize } from './sync.ts';
import type { HistoryRequest } from './types.ts';

/** Prefetch loads what a page's messages need, such as their reactions, before the page appears. */
export type Prefetch = (messages: Message[]) => Promise<unknown>;

type Cursor = Pick<HistoryRequest, 'before' | 'after' | 'around' | 'at'>;

/** fetchPage returns a page, a function that applies the changes made meanwhile, and whether the log was replaced. */
async function fetchPage({ connection, store }: Core, chat: number, cursor: Cursor, prefetch?: Prefetch) {
  const changes: (((log: Log) => Log) | undefined)[] = [];
  const observe = (id: number, change?: (log: Log) => Log) => id === chat && changes.push(change);
  store.logObservers.add(observe);
  try {
    const page = await connection.call('Messages.History', { conversation_id: chat, limit: pageSize, ...cursor });
    if (prefetch) await prefetch(messagesOf(fromPage(page)));
    return {
      page,
      applyChanges: (log: Log) => changes.reduce((next, change) => change?.(next) ?? next, log),
      wasReplaced: changes.includes(undefined),
    };
  } finally {
    store.logObservers.delete(observe);
  }
}

/** loadLatest merges the latest page into a chat's log. It returns false if the log was replaced meanwhile. */
export async function loadLatest(core: Core, chat: number, prefetch?: Prefetch): Promise<boolean> {
  const { page, applyChanges, wasReplaced } = await fetchPage(core, chat, {}, prefetch);
  const log = core.store.log(chat);
  if (!wasReplaced) log.value = applyChanges(mergeLatest(log.peek(), page));
  return !wasReplaced;
}

/** loadMore extends a chat's main or detached log by one page, if it has more messages in that direction. */
export async function loadMore(
  core: Core,
  chat: number,
  log: Signal<Log | undefined>,
  direction: 'before' | 'after',
  prefetch?: Prefetch,
): Promise<void> {
  const edge = () => {
    const current = log.peek();
    return current && (direction === 'before' ? firstSeq : lastSeq)(current);
  };
  while (log.peek()?.[direction]) {
    const from = edge();
    if (from === undefined) {
      if (log !== core.store.log(chat) || (await loadLatest(core, chat, prefetch))) return;
      continue;
    }
    const { page, applyChanges, wasReplaced } = await fetchPage(core, chat, { [direction]: from }, prefetch);
    if (wasReplaced || edge() !== from) continue; // The page is no longer adjacent to the log.
    log.value = applyChanges((direction === 'before' ? prependPage : appendPage)(log.peek()!, page));
    return;
  }
}

/** loadAround returns the history around a seq (`around`) or a time (`at`). */
export async function loadAround(
  core: Core,
  chat: number,
  where: Pick<Cursor, 'around' | 'at'>,
  prefetch?: Prefetch,
): Promise<Log> {
  const { page, applyChanges } = await fetchPage(core, chat, where, prefetch);
  return applyChanges(fromPage(page));
}
