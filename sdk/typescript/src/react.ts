// React hooks for the SDK. They render nothing, and work in React DOM and in React Native.

import type { ReadonlySignal } from '@preact/signals-core';
import {
  createContext,
  createElement,
  useCallback,
  useContext,
  useEffect,
  useMemo,
  useState,
  useSyncExternalStore,
  type ReactNode,
} from 'react';
import { countUnread, type Chat } from './chat.ts';
import type { KithClient, Status } from './client.ts';
import type { Message } from './message.ts';
import type { Person } from './people.ts';
import type { Stream } from './streams.ts';
import type { Thread } from './thread-list.ts';

const ClientContext = createContext<KithClient | undefined>(undefined);

/** KithProvider makes an open client available to the hooks. It does not close the client. */
export function KithProvider({ client, children }: { client: KithClient; children?: ReactNode }) {
  return createElement(ClientContext.Provider, { value: client }, children);
}

/** useKith returns the client. It throws outside a KithProvider. */
export function useKith(): KithClient {
  const client = useContext(ClientContext);
  if (!client) throw new Error('Kith hooks and components must be inside a KithProvider');
  return client;
}

const identity = <T>(value: T) => value;

/**
 * useSignal returns a signal's value, and renders again when it changes. With `select`, it renders only when the
 * selected part changes. `select` must return the same object for the same value.
 */
export function useSignal<T>(signal: ReadonlySignal<T>): T;
export function useSignal<T>(signal: ReadonlySignal<T> | undefined): T | undefined;
export function useSignal<T, Part>(signal: ReadonlySignal<T>, select: (value: T) => Part): Part;
export function useSignal<T>(signal?: ReadonlySignal<T>, select: (value: T) => unknown = identity) {
  const subscribe = useCallback((onChange: () => void) => signal?.subscribe(onChange) ?? (() => {}), [signal]);
  const read = () => signal && select(signal.peek());
  return useSyncExternalStore(subscribe, read, read);
}

/** useResource opens a resource in an effect, because React can discard a render. It is undefined until then. */
function useResource<T extends { close(): void }>(open: () => T | undefined): T | undefined {
  const [opened, setOpened] = useState<{ by: typeof open; resource?: T }>();
  useEffect(() => {
    const resource = open();
    setOpened({ by: open, resource });
    return () => resource?.close();
  }, [open]);
  return opened?.by === open ? opened.resource : undefined;
}

/** useStatus returns the state of the connection. */
export const useStatus = (): Status => useSignal(useKith().status);

/** ChatFilter selects chats. Without `customType`, it selects all. */
export interface ChatFilter {
  /** An empty string selects the chats without a type. */
  customType?: string;
}

const ofType = (chats: readonly Chat[], customType?: string): readonly Chat[] =>
  customType === undefined ? chats : chats.filter((chat) => (chat.customType ?? '') === customType);

/** useChats returns the sorted chat list. An unchanged chat stays the same object. */
export function useChats({ customType }: ChatFilter = {}): readonly Chat[] {
  const chats = useSignal(useKith().chats);
  return useMemo(() => ofType(chats, customType), [chats, customType]);
}

/** useChat returns an entry of the chat list, or undefined if the list does not have it. */
export const useChat = (chatId: number | undefined): Chat | undefined =>
  useSignal(useKith().chats, (chats) => chats.find((chat) => chat.id === chatId));

/** useUnreadCount returns the number for a badge. It excludes muted and archived chats. */
export const useUnreadCount = ({ customType }: ChatFilter = {}): number =>
  useSignal(useKith().chats, (chats) => countUnread(ofType(chats, customType)));

/** useUser returns a user's cached card, and fetches it if necessary. */
export function useUser(userId: string): Person;
export function useUser(userId: string | undefined): Person | undefined;
export function useUser(userId: string | undefined) {
  const client = useKith();
  return useSignal(useMemo(() => (userId ? client.user(userId) : undefined), [client, userId]));
}

/** useOnline reports whether a user is known to be online. A shared chat may make their presence visible. */
export function useOnline(userId: string | undefined, chatId?: number): boolean {
  const client = useKith();
  const open = useCallback(() => (userId ? client.watchUser(userId, chatId) : undefined), [client, userId, chatId]);
  return useSignal(useResource(open)?.online) ?? false;
}

const none: readonly never[] = [];

/** TimelineState is a Timeline with plain values. Its functions stay the same until the chat changes. */
export interface TimelineState {
  /** Oldest first. An unchanged message stays the same object, so `React.memo` skips its row. */
  messages: readonly Message[];
  hasOlder: boolean;
  /** The IDs of the other users who are typing. */
  typing: readonly string[];
  /** Rejects with a KithError, for example while offline. */
  loadOlder(): Promise<void>;
  markRead(seq?: number): void;
}

/** useTimeline keeps a chat or thread open while the component is mounted. It is empty in the first render. */
export function useTimeline(chatId: number | undefined): TimelineState {
  const client = useKith();
  const timeline = useResource(useCallback(() => (chatId ? client.timeline(chatId) : undefined), [client, chatId]));
  return {
    messages: useSignal(timeline?.messages) ?? none,
    hasOlder: useSignal(timeline?.hasOlder) ?? false,
    typing: useSignal(timeline?.typing) ?? none,
    loadOlder: useCallback(async () => timeline?.loadOlder(), [timeline]),
    markRead: useCallback((seq?: number) => timeline?.markRead(seq), [timeline]),
  };
}

/** StreamsState has a timeline's streams. Its functions reject with a KithError, and stay the same until the chat changes. */
export interface StreamsState {
  /** Oldest first. An unchanged stream stays the same object. */
  streams: readonly Stream[];
  stopStream(id: number): Promise<unknown>;
  confirmToolCall(id: number, call: number, allow: boolean): Promise<unknown>;
}

/** useStreams returns the messages that are being streamed. It renders on each chunk, so use it in a small component. */
export function useStreams(chatId: number | undefined): StreamsState {
  const client = useKith();
  const timeline = useResource(useCallback(() => (chatId ? client.timeline(chatId) : undefined), [client, chatId]));
  return {
    streams: useSignal(timeline?.streams) ?? none,
    stopStream: useCallback(async (id) => timeline?.stopStream(id), [timeline]),
    confirmToolCall: useCallback(async (id, call, allow) => timeline?.confirmToolCall(id, call, allow), [timeline]),
  };
}

/** useThreads returns the threads of a group or channel. It loads older ones until it covers the message `fromSeq`. */
export function useThreads(chatId: number | undefined, fromSeq = Infinity): readonly Thread[] {
  const client = useKith();
  const list = useResource(useCallback(() => (chatId ? client.watchThreads(chatId) : undefined), [client, chatId]));
  const threads = useSignal(list?.threads) ?? none;
  const hasOlder = useSignal(list?.hasOlder);
  const oldest = threads.at(-1)?.rootSeq ?? 0;
  useEffect(() => {
    if (hasOlder && oldest > fromSeq) list?.loadOlder();
  }, [list, hasOlder, oldest, fromSeq]);
  return threads;
}
