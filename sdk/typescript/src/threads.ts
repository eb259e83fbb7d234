// Tracks the threads of groups and channels: their reply counts, and the user's read markers in them.

import { effect, signal, untracked, type Signal } from '@preact/signals-core';
import type { Core } from './core.ts';
import { canBeUnread } from './dialog.ts';
import type { KithError } from './errors.ts';
import { beginsAfter, hides, lastSeq, messagesOf } from './log.ts';
import { createStoredThreads, type StoredThread } from './stored-threads.ts';
import type { SyncEvent } from './sync.ts';
import type { Events, RightKind, ThreadItem } from './types.ts';

/** How long read markers are collected before they are sent, and how long to wait after a retryable error, in ms. */
const [markDelay, retryAfter] = [500, 5000];

/** SeqRange is a range of a chat's seqs, from `first` up to but not including `end`, which may be Infinity. */
export interface SeqRange {
  first: number;
  end: number;
}

interface ChatThreads {
  bySeq: Signal<ReadonlyMap<number, ThreadItem>>;
  /** The roots whose threads are known. It is undefined if they must be fetched again. */
  loaded: Signal<SeqRange | undefined>;
  /** The number of views that show these threads. */
  watchers: number;
  /** The roots whose threads must be fetched again. */
  stale: Set<number>;
  /** Counts invalidations, to detect a response that predates one. */
  version: number;
}

export type Threads = ReturnType<typeof createThreads>;

export function createThreads(core: Core) {
  const { store, sync, throttle, timers } = core;
  const { call, connected } = core.connection;
  const chats = new Map<number, ChatThreads>();

  /** The root of each thread that has been opened, by the thread's ID. */
  const roots = new Map<number, { chat: number; seq: number }>();

  /** The user's rights in each thread that has been opened, by the thread's ID. */
  const rights = signal<ReadonlyMap<number, readonly RightKind[]>>(new Map());

  const stored = createStoredThreads(core);

  /** The read markers that the server does not have yet, by the thread's ID. */
  const pendingReads = signal<ReadonlyMap<number, number>>(new Map());

  /** How far the user has read each thread on this device. The server keeps no marker until they follow it. */
  const seen = new Map<number, number>();
  const { policy } = core.outbox;
  const lastSeenInChat = policy.lastSeen;
  policy.lastSeen = (conversation) => seen.get(conversation) ?? lastSeenInChat?.(conversation);
  policy.rootOf = (thread) => roots.get(thread);
  sync.resetListeners.add(() => {
    seen.clear();
    pendingReads.value = new Map();
  });

  function stateOf(chat: number): ChatThreads {
    if (!chats.has(chat))
      chats.set(chat, {
        bySeq: signal(new Map()),
        loaded: signal(undefined),
        watchers: 0,
        stale: new Set(),
        version: 0,
      });
    return chats.get(chat)!;
  }

  /** of returns a chat's known threads by the seq of their root. It is reactive. */
  const of = (chat: number) => stateOf(chat).bySeq.value;

  /** update stores threads, after it has removed those whose root matches `isRemoved`. */
  function update(chat: number, items: readonly ThreadItem[], isRemoved = (_: number) => false) {
    const { bySeq } = stateOf(chat);
    const old = bySeq.peek();
    const next = new Map([...old].filter(([seq]) => !isRemoved(seq)));
    for (const item of items) {
      next.set(item.seq!, withPendingRead({ root: old.get(item.seq!)?.root, ...item }));
      stored.update(next.get(item.seq!)!);
    }
    bySeq.value = next;
  }

  /** remove drops the threads whose root matches, with their stored replies. */
  function remove(chat: number, isRemoved: (seq: number) => boolean) {
    update(chat, [], isRemoved);
    stored.forget((thread) => thread.chat === chat && isRemoved(thread.item.seq!));
  }

  /** remember makes a thread's ID usable like a chat's. */
  function remember(thread: StoredThread) {
    const { chat, item } = thread;
    roots.set(item.thread_id!, { chat, seq: item.seq! });
    rights.value = new Map(rights.peek()).set(item.thread_id!, thread.rights);
    update(chat, [item]);
  }

  /** load shows the threads that the cache has, and keeps it current. */
  function load(cache: ReadonlyMap<string, unknown>) {
    const threads = (cache.get('threads') as StoredThread[] | undefined) ?? [];
    const unsent = threads.filter((thread) => thread.pendingRead);
    pendingReads.value = new Map(unsent.map((thread) => [thread.item.thread_id!, thread.pendingRead!]));
    threads.forEach(remember);
    stored.load(threads);
    core.autosave('threads', () =>
      [...stored.all.value].map(([id, thread]) => ({ ...thread, pendingRead: pendingReads.value.get(id) })),
    );
  }

  /** storedId returns the ID of a message's thread, if the device has stored it. It is reactive. */
  const storedId = (chat: number, seq: number): number | undefined =>
    [...stored.all.value.values()].find((thread) => thread.chat === chat && thread.item.seq === seq)?.item.thread_id;

  /** rightsIn returns the user's rights in a thread that has been opened. It is reactive. */
  const rightsIn = (threadId: number) => rights.value.get(threadId);

  function withPendingRead(item: ThreadItem): ThreadItem {
    const read = pendingReads.peek().get(item.thread_id!) ?? 0;
    if (read <= (item.read ?? 0)) return item;
    const log = store.log(item.thread_id!).peek();
    if (!item.following || beginsAfter(log, read)) return { ...item, read };
    const unread = messagesOf(log).filter((m) => m.seq > read && m.by !== store.me.peek() && canBeUnread(m.body));
    return { ...item, read, unread: unread.length };
  }

  /** open returns the thread of a message, and creates it if necessary. It needs a connection. */
  async function open(chat: number, seq: number) {
    const reply = await call('Threads.Open', { conversation_id: chat, seq }).catch((error: KithError) => {
      if (error.code === 'not_found') stored.forget((thread) => thread.chat === chat && thread.item.seq === seq);
      throw error;
    });
    const granted = (reply.rights ?? []).filter((right) => right !== 'SEND' || !reply.send_error);
    const thread = { chat, item: reply.thread!, rights: granted };
    remember(thread);
    if (store.dialogs.peek().has(chat)) stored.add(thread);
    return reply;
  }

  /** setFollowing follows, mutes or unfollows a thread. It needs a connection. */
  async function setFollowing(chat: number, seq: number, following: ThreadItem['following']) {
    const { thread } = await call('Threads.SetFollowing', { conversation_id: chat, seq, following });
    update(chat, [thread!]);
  }

  /** fetchPage fetches the threads below `end`, and returns the range that the response covers. */
  async function fetchPage(chat: number, end: number, first = 0): Promise<SeqRange> {
    const request = { conversation_id: chat, before: end === Infinity ? 0 : end, after: Math.max(first - 1, 0) };
    const { threads = [], before = first } = await call('Threads.List', request);
    // The list omits an open thread that has no replies yet.
    const isOpen = (seq: number) => store.openChats.has(stateOf(chat).bySeq.peek().get(seq)?.thread_id ?? 0);
    update(chat, threads, (seq) => seq >= before && seq < end && !isOpen(seq));
    return { first: before, end };
  }

  /** loadMore fetches one page of the threads in `wanted` that are not loaded yet. */
  async function loadMore(chat: number, wanted: SeqRange) {
    const state = stateOf(chat);
    const { version } = state;
    const known = state.loaded.peek();
    const continues = known && wanted.end <= known.end && wanted.end >= known.first;
    const page = await fetchPage(chat, continues ? known.first : wanted.end);
    if (version === state.version) state.loaded.value = continues ? { first: page.first, end: known.end } : page;
  }

  /** loadedRange returns the roots whose threads are known. It is reactive. */
  const loadedRange = (chat: number) => stateOf(chat).loaded.value;

  /** keepLoaded keeps the threads of some roots up to date. It returns a function that stops. */
  function keepLoaded(chat: number, range: () => SeqRange): () => void {
    const state = stateOf(chat);
    const busy = signal(false);
    state.watchers++;
    async function loadWanted(wanted: SeqRange) {
      try {
        await loadMore(chat, wanted);
      } catch (error) {
        if (!(error as KithError).retryable) state.loaded.value = { first: 0, end: Infinity };
        else await timers.until(() => !connected.value, retryAfter);
      }
      busy.value = false;
    }
    const stop = effect(() => {
      const wanted = range();
      const known = state.loaded.value;
      if (busy.value || !connected.value || (known && known.first <= wanted.first && wanted.end <= known.end)) return;
      busy.value = true;
      untracked(() => throttle.throttled(() => loadWanted(wanted)));
    });
    return () => {
      stop();
      state.watchers--;
    };
  }

  function invalidate(state: ChatThreads) {
    state.version++;
    state.loaded.value = undefined;
  }

  /** refetch fetches one thread again. Each chat uses one throttle slot, so it cannot starve other requests. */
  function refetch(chat: number, seq: number) {
    const state = stateOf(chat);
    if (!state.watchers) return invalidate(state);
    state.stale.add(seq);
    throttle.throttled(() => {
      const seqs = [...state.stale];
      state.stale.clear();
      if (seqs.length > 1) invalidate(state);
      else fetchPage(chat, seqs[0]! + 1, seqs[0]).catch(() => invalidate(state));
    }, state);
  }

  function onThreadChanged(chat: number, { seq, replies, last_reply_at }: Events['ThreadChanged']) {
    const state = stateOf(chat);
    if (!seq) {
      stored.scheduleCheck(chat);
      return invalidate(state);
    }
    const item = state.bySeq.peek().get(seq);
    if (item) update(chat, [{ ...item, replies, last_reply_at }]);
    stored.markStale(storedId(chat, seq) ?? 0, false); // An edit changes neither number.
    // Only the server knows the unread count, and whether a reply has made the user a follower.
    if (!item || item.following || store.openChats.has(item.thread_id!)) refetch(chat, seq);
  }

  /** onRootRevoked drops the excerpt of a deleted root. Its thread stays while it has replies. */
  function onRootRevoked(chat: number, { seq = 0, with_replies }: Events['MessageRevoked']) {
    const item = stateOf(chat).bySeq.peek().get(seq);
    if (item && with_replies) sync.deleteThread(item.thread_id!);
    if (item?.replies && !with_replies) update(chat, [{ ...item, root: { conversation_id: chat, seq } }]);
    else remove(chat, (root) => root === seq);
  }

  function onEvent(event: SyncEvent) {
    if (event.type === 'Connected') sendMarkers();
    const notice = event.type === 'ActivityChanged' ? event.body.notice : undefined;
    if (notice?.in_chat) refetch(notice.conversation_id!, notice.seq!);
    // Signals are not recovered after a reconnect. A notice that was seen may have been read on another device.
    if (event.type === 'Connected' || (event.type === 'ActivityChanged' && !notice)) chats.forEach(invalidate);
    const isUserEvent = event.type === 'MessagesHidden' || event.type === 'DialogLeft';
    const chat = isUserEvent ? event.body.conversation_id : event.conversation;
    if (!chat || !chats.has(chat)) return;
    if (event.type === 'ThreadChanged') onThreadChanged(chat, event.body);
    if (event.type === 'MessageEdited' && of(chat).has(event.body.seq!)) refetch(chat, event.body.seq!); // For the excerpt.
    if (event.type === 'MessageRevoked') onRootRevoked(chat, event.body);
    if (event.type === 'MessagesHidden') remove(chat, (seq) => hides(event.body, seq));
    if (event.type === 'MessagesExpired')
      remove(chat, (seq) => seq >= (event.body.from ?? 0) && seq <= (event.body.through ?? 0));
    if (event.type === 'DialogLeft') remove(chat, () => true);
    if (event.type === 'AccessChanged') stored.scheduleCheck(chat);
    if (event.type === 'DialogLeft' || event.type === 'AccessChanged') invalidate(stateOf(chat));
  }
  sync.onEvent(onEvent);

  let cancelSending: (() => void) | undefined;

  /** markRead advances the read marker of a thread that has been opened. It reports whether the marker moved. */
  function markRead(threadId: number, seq: number): boolean {
    const log = store.log(threadId).peek();
    const isLatest = messagesOf(log).at(-1)?.seq === seq;
    const through = isLatest ? lastSeq(log)! : seq; // Later replies are hidden from the user, but count as unread.
    const root = roots.get(threadId);
    const item = root && stateOf(root.chat).bySeq.peek().get(root.seq);
    if (!item || through <= (item.read ?? 0)) return false;
    seen.set(threadId, Math.max(through, seen.get(threadId) ?? 0));
    pendingReads.value = new Map(pendingReads.peek()).set(threadId, through);
    update(root.chat, [item]);
    cancelSending ??= timers.after(markDelay, sendMarkers);
    return true;
  }

  function sendMarkers() {
    cancelSending?.();
    cancelSending = undefined;
    if (connected.peek()) for (const [threadId, through] of pendingReads.peek()) void sendMarker(threadId, through);
  }

  async function sendMarker(threadId: number, through: number) {
    const { chat, seq } = roots.get(threadId)!;
    try {
      const { thread } = await call('Threads.MarkRead', { conversation_id: chat, seq, through });
      update(chat, thread ? [thread] : []); // There is none if the user has lost access.
    } catch (error) {
      if ((error as KithError).retryable) return void (cancelSending ??= timers.after(retryAfter, sendMarkers));
    }
    if (pendingReads.peek().get(threadId) !== through) return;
    pendingReads.value = new Map([...pendingReads.peek()].filter(([id]) => id !== threadId));
  }

  /** rootOf returns the chat and the root of a thread that has been opened. */
  const rootOf = (threadId: number) => roots.get(threadId);

  return { load, of, open, storedId, rightsIn, rootOf, setFollowing, keepLoaded, loadedRange, markRead, pendingReads };
}
