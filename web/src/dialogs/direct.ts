// The chat with one person, which may not be there yet.

import { effect } from '@preact/signals';
import { call, type ApiError } from '../api/socket.ts';
import { navigate, route, toChat } from '../route.ts';
import type { Dialog } from '../store/dialog.ts';
import { lastError } from '../store/outbox.ts';
import { dialogs } from '../store/state.ts';
import { scheduleSync } from '../store/sync.ts';

export const directWith = (user: string): Dialog | undefined =>
  [...dialogs.value.values()].find((d) => d.peer === user);

/** The open chat: whoever shares a group may write to more of its people. */
const here = () => (route.value.at === 'chat' ? route.value.conversation : undefined);

/** openDirect leads to the chat with somebody, as soon as it is in the list. via is a group in which they are, too. */
export async function openDirect(user: string, via = here()) {
  const there = directWith(user);
  if (there) return navigate(toChat(there.conversation_id!));
  await openSoon(call('Directs.Open', { user_id: user, conversation_id: via }));
}

/** openSoon leads to a chat that the server has just opened, as soon as it is in the list. */
export async function openSoon(reply: Promise<{ conversation_id?: number }>) {
  try {
    const { conversation_id = 0 } = await reply;
    scheduleSync();
    const stop = effect(() => {
      if (!dialogs.value.has(conversation_id)) return;
      navigate(toChat(conversation_id));
      queueMicrotask(() => stop());
    });
  } catch (e) {
    lastError.value = (e as ApiError).message;
  }
}
