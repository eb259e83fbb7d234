// Loads the reactions of the messages on screen, and keeps them up to date.

import { computed, effect } from '@preact/signals-core';
import type { Connection } from './connection.ts';
import type { Context } from './context.ts';
import type { KithError } from './errors.ts';
import { firstSeq } from './log.ts';
import type { OutboxItem } from './outbox-item.ts';
import type { OutboxQueue } from './outbox-queue.ts';
import type { CachedReactions, Store } from './store.ts';
import { pageSize, type Sync } from './sync.ts';
import type { Event } from './types.ts';

/** Reaction is one emoji on a message. */
export interface Reaction {
  emoji: string;
  /** The number of users who reacted with it. */
  count: number;
  /** Whether the current user is one of them. */
  mine: boolean;
  /** Up to 3 of the users. It is empty if the chat hides its members. */
  userIds: readonly string[];
}

/** How long stale messages are collected before their reactions are fetched, in ms. */
const fetchDelay = 150;

/** How long to wait after a retryable error, in ms. */
const retryAfter = 5000;

const isReaction = (item: OutboxItem): item is OutboxItem<'Reactions.React'> => item.method === 'Reactions.React';

const withoutVariationSelectors = (emoji = '') => emoji.replace(/\ufe0e|\ufe0f/g, '');

/** withMine returns a message's reactions after the user has replaced their own. */
function withMine({ counts = [], mine = [] }: CachedReactions, me: string, chosen: string[] = []): CachedReactions {
  // The server treats spellings that differ only in variation selectors as one emoji.
  const spellings = new Map(counts.map(({ emoji }) => [withoutVariationSelectors(emoji), emoji]));
  const next = chosen.map((emoji) => spellings.get(withoutVariationSelectors(emoji)) ?? emoji);
  const emojis = new Set([...counts.map((c) => c.emoji!), ...next]);
  const changed = [...emojis].map((emoji) => {
    const { count = 0, user_ids } = counts.find((c) => c.emoji === emoji) ?? {};
    const change = Number(next.includes(emoji)) - Number(mine.includes(emoji));
    return { emoji, count: count + change, user_ids: user_ids?.filter((id) => id !== me || change >= 0) };
  });
  return { counts: changed.filter((c) => c.count > 0), mine: next };
}

export function createReactions(ctx: Context, connection: Connection, store: Store, outbox: OutboxQueue, sync: Sync) {
  const { encrypted, throttle, timers } = ctx;
  const { me, reactionsIn, changeReactions } = store;

  /** The seqs whose request is in flight or has failed, by chat. */
  const requested = new Map<number, Set<number>>();

  const queued = computed(() => outbox.items.value.filter(isReaction).filter((item) => !item.error));
  const pendingChange = (chat: number, seq: number) =>
    queued.value.findLast(({ request }) => request.conversation_id === chat && request.seq === seq);

  /** of returns a message's cached reactions, including the user's pending change. It is reactive. */
  function of(chat: number, seq: number): Reaction[] {
    const cached = reactionsIn(chat).get(seq) ?? {};
    const pending = pendingChange(chat, seq);
    const { counts = [], mine = [] } = pending ? withMine(cached, me.value, pending.request.emoji) : cached;
    return counts.map(({ emoji = '', count = 0, user_ids = [] }) => ({
      emoji,
      count,
      mine: mine.includes(emoji),
      userIds: user_ids,
    }));
  }

  const update = (chat: number, seq: number, fields: CachedReactions) =>
    changeReactions(chat, (cache) => cache.set(seq, { ...cache.get(seq), ...fields }));

  /** confirm caches a reaction that the server has accepted. It ignores other outbox items. */
  function confirm(item: OutboxItem) {
    if (!isReaction(item)) return;
    const { conversation_id: chat = 0, seq = 0, emoji } = item.request;
    update(chat, seq, { ...withMine(reactionsIn(chat).get(seq) ?? {}, me.value, emoji), stale: 'all' });
  }

  function needingFetch(chat: number, seqs: readonly number[]) {
    const cache = reactionsIn(chat);
    return seqs.filter((seq) => (!cache.has(seq) || cache.get(seq)!.stale) && !requested.get(chat)?.has(seq));
  }

  /** load fetches the missing and stale reactions of up to one page of messages. It never rejects. */
  async function load(chat: number, wanted: readonly number[]) {
    const seqs = needingFetch(chat, wanted).slice(-pageSize);
    if (!seqs.length) return;
    const inFlight = requested.get(chat) ?? new Set();
    requested.set(chat, inFlight);
    changeReactions(chat, (cache) => {
      for (const seq of seqs) {
        inFlight.add(seq);
        cache.set(seq, { ...cache.get(seq), stale: 'all' });
      }
    });
    const before = new Map(reactionsIn(chat));
    const finish = (fetched?: CachedReactions[]) =>
      changeReactions(chat, (cache) => {
        for (const seq of seqs) {
          inFlight.delete(seq);
          // An entry that changed meanwhile stays stale, because the response may predate the change.
          if (fetched && cache.get(seq) === before.get(seq)) cache.set(seq, fetched.find((m) => m.seq === seq) ?? {});
        }
      });
    try {
      const { messages = [] } = await connection.call('Reactions.List', { conversation_id: chat, seqs });
      finish(messages);
    } catch (error) {
      if ((error as KithError).retryable) timers.after(retryAfter, finish);
    }
  }

  /** keepLoaded fetches the reactions of some messages whenever they are stale. It returns a function that stops. */
  function keepLoaded(chat: number, seqs: () => readonly number[]): () => void {
    let cancel: (() => void) | undefined;
    const stop = effect(() => {
      const available = (connection.connected.value && !sync.catchingUp.value) || encrypted.has(chat);
      if (!available || !needingFetch(chat, seqs()).length) return;
      cancel ??= timers.after(fetchDelay, () => {
        cancel = undefined;
        throttle.throttled(() => load(chat, seqs()), `reactions ${chat}`);
      });
    });
    return () => {
      stop();
      cancel?.();
    };
  }

  function invalidate(chat: number) {
    requested.delete(chat);
    changeReactions(chat, (cache) => {
      for (const [seq, cached] of cache) cache.set(seq, { ...cached, stale: 'all' });
    });
  }

  /** onMessage records that a new message has no reactions, and drops the entries of messages that left the cache. */
  function onMessage(chat: number, seq: number) {
    const oldest = store.openChats.has(chat) ? 0 : (firstSeq(store.log(chat).value) ?? Infinity);
    changeReactions(chat, (cache) => {
      if (!cache.has(seq)) cache.set(seq, {});
      for (const cached of cache.keys()) if (cached < oldest) cache.delete(cached);
    });
  }

  function onChange(chat: number, event: Event<'Reacted' | 'ReactionCountsChanged'>) {
    const seq = event.body.seq!;
    const cached = reactionsIn(chat).get(seq);
    if (!cached) return;
    // Events omit the user's own emoji. In an encrypted chat, the server could forge the counts.
    if (event.by === me.value || pendingChange(chat, seq) || encrypted.has(chat)) update(chat, seq, { stale: 'all' });
    else if (event.type === 'Reacted') update(chat, seq, { stale: event.by ? (cached.stale ?? 'counts') : 'all' });
    else update(chat, seq, { counts: event.body.counts, stale: cached.stale === 'all' ? 'all' : undefined });
  }

  function onConnected() {
    // No sync covers a public chat that the user has not joined.
    for (const chat of requested.keys()) if (!store.dialogs.value.has(chat)) invalidate(chat);
    requested.clear();
  }

  store.logObservers.add((chat, change) => change || invalidate(chat));
  sync.onEvent((event) => {
    const chat = event.conversation;
    if (event.type === 'Connected') onConnected();
    if (!chat) return;
    if (event.type === 'MessageSent' && !encrypted.has(chat)) onMessage(chat, event.seq);
    if (event.type === 'Reacted' || event.type === 'ReactionCountsChanged') onChange(chat, event);
  });

  return { of, load, keepLoaded, confirm };
}
