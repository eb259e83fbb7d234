// The synced state behind KithClient's chats and timelines.

import type { ReadonlySignal, Signal } from '@preact/signals-core';
import type { Centrifuge } from 'centrifuge';
import type { Core } from './core.ts';
import type { Dialog } from './dialog.ts';
import type { Log } from './log.ts';
import { loadAround, loadMore, type Prefetch } from './paging.ts';
import type { People } from './people.ts';
import { createReadMarkers } from './read-markers.ts';
import { waitToRetry, withRetries } from './retry.ts';
import type { DetachedLog } from './store.ts';
import type { Tabs } from './tabs.ts';
import type { Threads } from './threads.ts';
import type { PersonItem } from './types.ts';
import { trackTyping } from './typing.ts';

/**
 * LiveState has the server's dialogs and events as the client has synced them. Use it for what `chats` and `timeline`
 * do not offer, such as folders, tribes, or a jump to an old message. A thread's ID works like a chat's.
 */
export interface LiveState {
  /** The user's ID, or '' until the client has started. */
  readonly me: ReadonlySignal<string>;
  /** Whether the socket is open. */
  readonly connected: ReadonlySignal<boolean>;
  /** Whether the client is fetching missed events. */
  readonly catchingUp: ReadonlySignal<boolean>;
  /** hasSynced reports whether the chat list has ever been loaded. It is reactive. */
  hasSynced(): boolean;
  /** scheduleSync requests a sync. Calls in quick succession are coalesced. */
  scheduleSync(): void;
  /** invalidate sends AccessChanged to the listeners, so that the open views of a chat fetch their data again. */
  invalidate(chat: number): void;
  /** onReset adds a listener that runs when the server has invalidated the whole cache, as after a restore. */
  onReset(listener: () => void): void;

  /** All dialogs by conversation ID, including hidden chats and tribes. */
  readonly dialogs: ReadonlySignal<ReadonlyMap<number, Dialog>>;
  /** updateDialog changes a dialog on this device, until the next sync replaces it. */
  updateDialog(chat: number, change: (dialog: Dialog) => Dialog): void;
  /** dropDialog removes a dialog and its messages from this device, before the server reports that it is gone. */
  dropDialog(chat: number): void;

  /** log returns a chat's latest cached messages. */
  log(chat: number): Signal<Log>;
  /** track keeps an open chat's log, and a `detached` range of older messages, current. It returns a function that stops. */
  track(chat: number, detached?: DetachedLog): () => void;
  /** watch delivers the events of a conversation whose messages are not cached. It returns a function that stops. */
  watch(chat: number): () => void;
  /** loadMore extends a chat's log, or its detached range, by one page. */
  loadMore(chat: number, log: DetachedLog, direction: 'before' | 'after', prefetch?: Prefetch): Promise<void>;
  /** loadAround returns the messages around a seq or a time in Unix ms. */
  loadAround(chat: number, where: { around: number } | { at: number }, prefetch?: Prefetch): Promise<Log>;
  /** awaitsEvent reports whether the event of an acknowledged message is still to arrive. */
  awaitsEvent(chat: number, seq: number): boolean;
  /** markRead advances the read marker in all tabs, and reports whether it moved. It works offline. */
  markRead(chat: number, seq: number): boolean;
  /** onViewed adds a listener that runs after the user's views of a channel's posts were counted. */
  onViewed(listener: (chat: number) => void): void;
  /** typingIn returns the other users who are typing in a chat. It is reactive. */
  typingIn(chat: number): string[];

  /** The cache of user cards. */
  readonly people: Omit<People, 'retryFailed'>;
  /** The reactions of the messages on screen. */
  readonly reactions: Pick<Core['reactions'], 'of' | 'load' | 'keepLoaded'>;
  /** The threads of groups and channels. */
  readonly threads: Omit<Threads, 'load'>;

  /** watchPerson calls `onCard` with a user's card and each update. It returns a function that stops. */
  watchPerson(
    id: string,
    chat: number | undefined,
    onCard: (card: PersonItem) => void,
    onRejected: () => void,
  ): () => void;
  /** socket returns the Centrifuge client, for subscriptions such as a room's. */
  socket(): Centrifuge | undefined;
  /** throttled runs a query that an event has triggered, within the user's rate limit. Equal keys are coalesced. */
  throttled: Core['throttle']['throttled'];
  /** withRetries repeats a task after retryable errors, until the signal aborts. */
  withRetries<T>(task: () => Promise<T>, signal?: AbortSignal): Promise<T>;
  /** waitToRetry waits for the backoff of an attempt, or until the client is back online. */
  waitToRetry(attempt: number, signal: AbortSignal): Promise<void>;
}

export function createLiveState(core: Core, threads: Threads, tabs: Tabs, onRead: () => void): LiveState {
  const { connection, store, sync } = core;
  const viewListeners = new Set<(chat: number) => void>();
  const moveMarker = createReadMarkers(core, (chat) => {
    for (const listener of viewListeners) listener(chat);
  });

  // Only one tab stores the dialogs, so it must know the markers that the others have not sent yet.
  tabs.on('read', ({ chat, seq }) => void moveMarker(chat, seq));

  function markRead(chat: number, seq: number): boolean {
    const isThread = Boolean(threads.rootOf(chat));
    if (!(isThread ? threads.markRead : moveMarker)(chat, seq)) return false;
    if (!isThread) tabs.post('read', { chat, seq });
    onRead();
    return true;
  }

  return {
    me: store.me,
    connected: connection.connected,
    catchingUp: sync.catchingUp,
    hasSynced: sync.hasSynced,
    scheduleSync: sync.scheduleSync,
    invalidate: sync.invalidate,
    onReset: (listener) => void sync.resetListeners.add(listener),
    dialogs: store.dialogs,
    updateDialog: store.updateDialog,
    dropDialog: store.dropConversation,
    log: store.log,
    track: (chat, detached) => (threads.rootOf(chat) ? sync.trackThread : sync.trackConversation)(chat, detached),
    watch: sync.watchConversation,
    loadMore: (...args) => loadMore(core, ...args),
    loadAround: (...args) => loadAround(core, ...args),
    awaitsEvent: sync.awaitsEvent,
    markRead,
    onViewed: (listener) => void viewListeners.add(listener),
    typingIn: trackTyping(core),
    people: core.people,
    reactions: core.reactions,
    threads,
    watchPerson: connection.watchPerson,
    socket: connection.socket,
    throttled: core.throttle.throttled,
    withRetries: (task, signal) => withRetries(core, [signal], task),
    waitToRetry: (attempt, signal) => waitToRetry(core, attempt, signal),
  };
}
