import { signal, type ReadonlySignal } from '@preact/signals-core';
import type { Core } from './core.ts';
import { observable, observableList } from './observable.ts';
import type { Threads } from './threads.ts';
import type { ThreadItem } from './types.ts';

/** Following is the user's interest in a thread. A muted thread has an unread count, but notifies only of mentions. */
export type Following = 'none' | 'followed' | 'muted';

/** Thread describes the replies to a message in a group, or the comments on a channel's post. */
export interface Thread {
  /** The ID to pass to `timeline` and `send`, after `openThread`. */
  id: number;
  /** The seq of the message that the thread belongs to. */
  rootSeq: number;
  /** An excerpt of that message's text. It is empty if the message was deleted. */
  rootText: string;
  replies: number;
  /** When the latest reply was sent, in Unix ms. */
  lastReplyAt: number;
  following: Following;
  /** The number of unread replies. It is 0 unless the user follows the thread. */
  unread: number;
}

/** ThreadList is a live view of a chat's threads. */
export interface ThreadList {
  /** The threads that have replies, newest root first. It starts with the latest 50, and is not stored offline. */
  readonly threads: ReadonlySignal<readonly Thread[]>;
  /** Whether older threads may exist. */
  readonly hasOlder: ReadonlySignal<boolean>;
  /** loadOlder requests the next 50 threads. They appear as soon as there is a connection. */
  loadOlder(): void;
  /** close stops the updates. */
  close(): void;
}

export const followingValues = { none: 'FOLLOWING_UNSPECIFIED', followed: 'FOLLOWED', muted: 'MUTED' } as const;

const toThread = (item: ThreadItem): Thread => ({
  id: item.thread_id!,
  rootSeq: item.seq!,
  rootText: item.root?.text ?? '',
  replies: item.replies ?? 0,
  lastReplyAt: item.last_reply_at ?? 0,
  following: item.following === 'FOLLOWED' ? 'followed' : item.following === 'MUTED' ? 'muted' : 'none',
  unread: item.unread ?? 0,
});

export function openThreadList({ onError }: Core, threads: Threads, chat: number): ThreadList {
  const first = signal(Infinity);
  const list = () =>
    [...threads.of(chat).values()]
      .filter((item) => item.replies)
      .sort((a, b) => b.seq! - a.seq!)
      .map(toThread);
  return {
    threads: observableList(list, onError),
    hasOlder: observable(() => threads.loadedRange(chat)?.first !== 0, onError),
    loadOlder() {
      first.value = Math.max(0, (threads.loadedRange(chat)?.first ?? first.peek()) - 1);
    },
    close: threads.keepLoaded(chat, () => ({ first: first.value, end: Infinity })),
  };
}
