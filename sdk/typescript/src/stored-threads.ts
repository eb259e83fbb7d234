// Keeps the threads that the user has opened last on the device, so that they open offline. A sync does not cover
// threads, so this module checks the stored replies after each connection, and when the server reports a change.

import { signal } from '@preact/signals-core';
import type { Core } from './core.ts';
import type { KithError } from './errors.ts';
import { expired, fromPage, without } from './log.ts';
import { pageSize } from './sync.ts';
import type { RightKind, ThreadItem } from './types.ts';

/** The number of threads that are stored. */
const maxStoredThreads = 20;

/** How long changes to closed threads are collected before their replies are fetched, in ms. */
const refreshDelay = 30_000;

/** How often to check for expired replies, in ms. */
const expiryInterval = 1000;

/** StoredThread is what a thread needs to open offline, apart from its log. */
export interface StoredThread {
  chat: number;
  /** It has no excerpt of the root, which could outlive the message. */
  item: ThreadItem;
  rights: readonly RightKind[];
  /** A read marker that the server does not have yet. */
  pendingRead?: number;
  /** Set if the thread has changed since its log was fetched. */
  isStale?: boolean;
}

export function createStoredThreads({ connection, store, sync, throttle, timers, serverNow }: Core) {
  /** The stored threads by ID. The one that was opened last is at the end. */
  const all = signal<ReadonlyMap<number, StoredThread>>(new Map());
  let cancelRefresh: (() => void) | undefined;

  const isOpen = (id: number) => store.openChats.has(id);

  /** add stores a thread, and forgets the oldest one beyond the limit. */
  function add(thread: StoredThread): void {
    const id = thread.item.thread_id!;
    const others = [...all.peek()].filter(([other]) => other !== id);
    store.storedThreads.add(id);
    all.value = new Map(others).set(id, { ...thread, item: { ...thread.item, root: undefined } });
    if (others.length >= maxStoredThreads) forget((candidate) => candidate === others[0]![1]);
  }

  /** change updates a thread, if it is stored. */
  function change(id: number, fields: Partial<StoredThread>): void {
    const old = all.peek().get(id);
    if (old) all.value = new Map(all.peek()).set(id, { ...old, ...fields });
  }

  /** forget removes the matching threads and their replies from the storage. */
  function forget(matches: (thread: StoredThread) => boolean): void {
    for (const [id, thread] of all.peek()) {
      if (!matches(thread)) continue;
      store.storedThreads.delete(id);
      all.value = new Map([...all.peek()].filter(([other]) => other !== id));
      if (isOpen(id))
        store.changeLog(id, (log) => ({ ...log })); // Makes the cache delete its copy.
      else store.clearLog(id);
    }
  }

  /** markStale schedules a fetch of a closed thread's replies. After a deletion, it does not wait. */
  function markStale(id: number, hasLostReplies: boolean): void {
    if (!all.peek().has(id) || isOpen(id)) return;
    change(id, { isStale: true });
    if (hasLostReplies) refreshStale();
    else cancelRefresh ??= timers.after(refreshDelay, refreshStale);
  }

  function refreshStale() {
    cancelRefresh?.();
    cancelRefresh = undefined;
    for (const [id, { isStale }] of all.peek()) if (isStale) throttle.throttled(() => refresh(id), `thread ${id}`);
  }

  async function refresh(id: number) {
    if (!all.peek().get(id)?.isStale || !connection.connected.peek()) return;
    change(id, { isStale: false });
    if (isOpen(id)) return; // Opening it has fetched its replies.
    try {
      const page = await connection.call('Messages.History', { conversation_id: id, limit: pageSize });
      if (all.peek().has(id) && !isOpen(id)) store.replaceLog(id, fromPage(page));
    } catch (error) {
      if ((error as KithError).retryable) markStale(id, false);
      else forget(({ item }) => item.thread_id === id);
    }
  }

  /** update stores a thread's latest state, and fetches its replies if they have changed. */
  function update(item: ThreadItem): void {
    const id = item.thread_id!;
    const old = all.peek().get(id)?.item;
    if (!old) return;
    const { replies = 0, last_reply_at = 0 } = item;
    change(id, { item: { ...item, root: undefined } });
    if (replies !== (old.replies ?? 0) || last_reply_at !== (old.last_reply_at ?? 0))
      markStale(id, replies <= (old.replies ?? 0));
  }

  /** check compares a chat's stored threads with the server's list, which omits those that are gone or hidden. */
  async function check(chat: number) {
    const checked = [...all.peek().values()].filter((thread) => thread.chat === chat);
    const seqs = checked.map(({ item }) => item.seq!);
    if (!seqs.length || !connection.connected.peek()) return;
    try {
      const range = { before: Math.max(...seqs) + 1, after: Math.min(...seqs) - 1 };
      const { threads = [], before = 0 } = await connection.call('Threads.List', { conversation_id: chat, ...range });
      for (const { item } of checked) {
        const listed = threads.find((thread) => thread.seq === item.seq);
        if (listed) {
          update(listed);
          markStale(item.thread_id!, false); // The list does not show edits.
        } else if (item.seq! < before)
          markStale(item.thread_id!, true); // The page has ended before it.
        else if (item.replies && !isOpen(item.thread_id!)) forget((thread) => thread.item.thread_id === item.thread_id);
      }
      refreshStale();
    } catch (error) {
      if ((error as KithError).retryable) timers.after(refreshDelay, () => scheduleCheck(chat));
      else forget((thread) => thread.chat === chat);
    }
  }

  /** scheduleCheck is for a change to a chat's threads that does not say which have changed. */
  function scheduleCheck(chat: number): void {
    if ([...all.peek().values()].some((thread) => thread.chat === chat))
      throttle.throttled(() => check(chat), `threads ${chat}`);
  }

  /** expire deletes disappearing replies, unless the server reports them because their thread is on screen. */
  function expire() {
    for (const id of all.peek().keys()) {
      if (isOpen(id) && connection.connected.peek()) continue;
      const gone = expired(store.log(id).peek().rows, serverNow());
      if (gone.length) store.changeLog(id, (log) => without(log, gone));
    }
  }

  /** load adds the threads from the cache, and starts the periodic work. */
  function load(threads: readonly StoredThread[]): void {
    for (const thread of threads) add(thread);
    expire();
    timers.every(expiryInterval, expire);
  }

  sync.onEvent(({ type }) => {
    if (type === 'Connected') for (const { chat } of all.peek().values()) scheduleCheck(chat);
  });
  sync.resetListeners.add(() => forget(({ item }) => !isOpen(item.thread_id!)));
  store.logObservers.add((chat, change) => {
    if (!change && !store.dialogs.peek().has(chat)) forget((thread) => thread.chat === chat); // The user has left it.
  });

  return { all, add, update, forget, markStale, scheduleCheck, load };
}
