// The threads of groups and channels. An open thread is presented as a dialog, so that it can use a chat's message
// list and composer.

import { messagesOf } from '@kith/sdk/log';
import type { DialogInfo } from '@kith/sdk/types';
import { computed, type ReadonlySignal } from '@preact/signals';
import { kith } from '../api/client.ts';
import { hasPosts, type Dialog } from './dialog.ts';

const { dialogs, log } = kith.state;

export const { threads } = kith.state;

export const isThread = (d?: Dialog) => d?.info?.type === 'THREAD';

/** hasThreads reports whether a chat's messages can have threads. */
export const hasThreads = (d?: Dialog) =>
  !d?.visitor && !d?.former && (d?.info?.type === 'GROUP' || d?.info?.type === 'CHANNEL');

/** chatOf returns the group or channel of an opened thread. For any other conversation, it returns the argument. */
export const chatOf = (conversation: number) => threads.rootOf(conversation)?.chat ?? conversation;

/** showsTyping is false in a channel and its comments, where the server ignores typing. */
export const showsTyping = (conversation: number): boolean => !hasPosts(dialogs.value.get(chatOf(conversation)));

const threadDialogs = new Map<number, ReadonlySignal<Dialog>>();

/** threadDialog returns the dialog of a thread that has been opened, on this visit or an earlier one. */
export function threadDialog(thread: number): Dialog | undefined {
  if (!threads.rightsIn(thread)) return undefined;
  if (!threadDialogs.has(thread)) threadDialogs.set(thread, createThreadDialog(thread));
  return threadDialogs.get(thread)!.value;
}

/** createThreadDialog derives a thread's dialog from its chat, whose protection and slow mode it shares. */
function createThreadDialog(thread: number): ReadonlySignal<Dialog> {
  const { chat, seq } = threads.rootOf(thread)!;
  const chatInfo = computed(() => dialogs.value.get(chat)?.info);
  const slowModeUntil = computed(() => dialogs.value.get(chat)?.state?.slow_mode_until);
  const info = computed((): DialogInfo => {
    const { name, protected: isProtected, slow_mode_seconds } = chatInfo.value ?? {};
    const rights = threads.rightsIn(thread)!.filter((right) => right !== 'PIN');
    return { type: 'THREAD', name, protected: isProtected, slow_mode_seconds, custom_rights: { rights } };
  });
  return computed((): Dialog => {
    const { read, unread } = threads.of(chat).get(seq) ?? {};
    const last = messagesOf(log(thread).value).at(-1);
    const state = { read, unread, head: last?.seq, last, slow_mode_until: slowModeUntil.value };
    return { conversation_id: thread, info: info.value, state };
  });
}
