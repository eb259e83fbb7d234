// The threads of groups and channels. An open thread is presented as a dialog, so that it can use a chat's message
// list and composer.

import { messagesOf } from '@kith/sdk/log';
import type { DialogInfo, GetThreadResponse } from '@kith/sdk/types';
import { computed, type ReadonlySignal } from '@preact/signals';
import { kith } from '../api/client.ts';
import type { Dialog } from './dialog.ts';

const { dialogs, log } = kith.state;

export const { threads } = kith.state;

export const isThread = (d?: Dialog) => d?.info?.type === 'THREAD';

/** hasThreads reports whether a chat's messages can have threads. */
export const hasThreads = (d?: Dialog) =>
  !d?.visitor && !d?.former && (d?.info?.type === 'GROUP' || d?.info?.type === 'CHANNEL');

/** chatOf returns the group or channel of an opened thread. For any other conversation, it returns the argument. */
export const chatOf = (conversation: number) => threads.rootOf(conversation)?.chat ?? conversation;

const threadDialogs = new Map<number, ReadonlySignal<Dialog>>();

/** threadDialog returns the dialog of an opened thread. */
export const threadDialog = (thread: number) => threadDialogs.get(thread)?.value;

/** openThread opens a message's thread, or refreshes the user's rights in it. */
export async function openThread(chat: number, seq: number): Promise<GetThreadResponse> {
  const opened = await threads.open(chat, seq);
  const id = opened.thread!.thread_id!;
  const rights = (opened.rights ?? []).filter((right) => right !== 'PIN' && (right !== 'SEND' || !opened.send_error));
  const chatInfo = computed(() => dialogs.value.get(chat)?.info);
  const info = computed((): DialogInfo => {
    const { name, protected: isProtected } = chatInfo.value ?? {};
    return { type: 'THREAD', name, protected: isProtected, custom_rights: { rights } };
  });
  const dialog = computed((): Dialog => {
    const { read, unread } = threads.of(chat).get(seq) ?? {};
    const last = messagesOf(log(id).value).at(-1);
    return { conversation_id: id, info: info.value, state: { read, unread, head: last?.seq, last } };
  });
  threadDialogs.set(id, dialog);
  return opened;
}
