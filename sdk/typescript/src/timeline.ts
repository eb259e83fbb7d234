import { computed, effect, signal, untracked, type ReadonlySignal } from '@preact/signals-core';
import type { Core } from './core.ts';
import type { KithError } from './errors.ts';
import type { LiveState } from './live-state.ts';
import { lastSeq, messagesOf } from './log.ts';
import { mergeMessages, type Message } from './message.ts';
import { observable, observableList } from './observable.ts';
import type { SentMessages } from './outbox.ts';
import { loadLatest } from './paging.ts';
import { platform } from './platform.ts';
import { shared } from './shared.ts';
import type { Stream, StreamList } from './streams.ts';
import { retryDelay } from './timers.ts';

/** Timeline is a live view of the latest messages of a chat or thread. */
export interface Timeline {
  /**
   * Sent messages in order and without gaps, followed by pending and failed ones. Deleted messages are omitted, except
   * the roots of the threads that `watchThreads` has loaded.
   */
  readonly messages: ReadonlySignal<readonly Message[]>;
  /** Whether older messages may exist. */
  readonly hasOlder: ReadonlySignal<boolean>;
  /** The IDs of the other users who are typing. */
  readonly typing: ReadonlySignal<readonly string[]>;
  /** The messages that are being streamed, oldest first. Show them after `messages`. */
  readonly streams: ReadonlySignal<readonly Stream[]>;
  /** stopStream ends a stream that has `canStop`. It needs a connection. */
  stopStream(id: number): Promise<unknown>;
  /** confirmToolCall allows or declines a stream's waiting tool call, by its `number`. It needs a connection. */
  confirmToolCall(id: number, call: number, allow: boolean): Promise<unknown>;
  /** loadOlder adds a page of older messages. It needs a connection. */
  loadOlder(): Promise<void>;
  /** markRead marks the messages up to `seq` as read, by default all. It works offline. */
  markRead(seq?: number): void;
  /** close releases the timeline's older messages and its subscription. */
  close(): void;
}

/** createTimelines returns a function that opens a timeline. The timelines of one chat share their state. */
export function createTimelines(
  core: Core,
  sent: SentMessages,
  live: LiveState,
  onOpenDirect: (chat: number) => void,
): (chat: number) => Timeline {
  const { store, people, reactions } = core;
  const { threads, typingIn } = live;
  return shared((chat: number): Timeline => {
    const log = store.log(chat);
    const isThread = Boolean(threads.rootOf(chat));
    sent.openChats.value = [...sent.openChats.peek(), chat];
    const stop = isThread ? core.sync.trackThread(chat) : keepLoaded(core, chat);
    const stopReactions = reactions.keepLoaded(chat, () => messagesOf(log.value).map((message) => message.seq));
    const state = computed(() => store.dialogs.value.get(chat)?.state);
    const peer = computed(() => store.dialogs.value.get(chat)?.peer);
    const stopPeer = peer.subscribe((id) => {
      if (!id) return;
      people.person(id); // Refreshes the chat's title.
      onOpenDirect(chat);
    });
    const hasReplies = (seq: number) => Boolean(threads.of(chat).get(seq)?.replies);
    let loading: Promise<void> | undefined;
    const loadOlder = () => live.loadMore(chat, log, 'before');
    // The module loads on demand, so that an app without timelines does not download it at startup.
    const streamList = signal<StreamList | undefined>(undefined);
    let isClosed = false;
    Promise.resolve(platform.streams ?? import('./streams.ts')).then(({ watchStreams }) => {
      if (!isClosed) streamList.value = watchStreams(core, chat, isThread);
    }, core.onError);
    return {
      streams: observableList(() => [...(streamList.value?.streams.value ?? [])], core.onError),
      stopStream: async (id) => streamList.peek()?.stop(id),
      confirmToolCall: (question, call, allow) =>
        core.connection.call('Assistants.Confirm', { conversation_id: chat, question, call, allow }),
      messages: observableList(() => mergeMessages(core, chat, sent, state.value, hasReplies), core.onError),
      hasOlder: observable(() => log.value.before, core.onError),
      typing: observable(() => typingIn(chat), core.onError),
      loadOlder: () => (loading ??= untracked(loadOlder).finally(() => (loading = undefined))),
      markRead(seq) {
        const latest = Math.max(lastSeq(log.peek()) ?? 0, store.dialogs.peek().get(chat)?.state?.last?.seq ?? 0);
        untracked(() => live.markRead(chat, seq ?? latest));
      },
      close() {
        isClosed = true;
        streamList.peek()?.close();
        stop();
        stopReactions();
        stopPeer();
        sent.openChats.value = sent.openChats.peek().filter((id) => id !== chat);
        log.value = store.trim(chat, log.peek());
      },
    };
  });
}

/** keepLoaded fetches a chat's latest messages whenever its log lacks them. It returns a function that stops. */
function keepLoaded(core: Core, chat: number): () => void {
  const { connection, store, sync, timers } = core;
  const exists = computed(() => store.dialogs.value.has(chat));
  const large = computed(() => store.dialogs.value.get(chat)?.info?.large);
  const stale = signal(false);
  const fetching = signal(false);
  let failures = 0;

  const markStale = async () => void (stale.value = true);
  const observe = (id: number, change?: unknown) => id === chat && !change && markStale();
  store.logObservers.add(observe);

  /** backOff ends early if the connection opens or closes. */
  function backOff() {
    const wasConnected = connection.connected.value;
    return timers.until(() => connection.connected.value !== wasConnected, retryDelay(failures++, core.backoff));
  }

  async function refresh() {
    [stale.value, fetching.value] = [false, true];
    try {
      await loadLatest(core, chat);
      failures = 0;
    } catch (error) {
      if ((error as KithError).retryable) await backOff().then(markStale);
      else core.onError(error);
    }
    fetching.value = false;
  }

  const stopTracking = effect(() => {
    void large.value; // A chat needs its own subscription once it becomes large.
    if (exists.value) return untracked(() => sync.trackConversation(chat, undefined, markStale));
  });
  const stopFetching = effect(() => {
    const available = connection.connected.value || core.encrypted.has(chat); // Decrypted history is on the device.
    if (stale.value && !fetching.value && exists.value && available) void untracked(refresh);
  });
  if (!exists.peek()) void markStale();
  return () => {
    stopTracking();
    stopFetching();
    store.logObservers.delete(observe);
  };
}
