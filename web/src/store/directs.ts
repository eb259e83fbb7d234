// Finds or creates direct chats.

import { effect } from '@preact/signals';
import { call, type KithError } from '../api/socket.ts';
import { isSecret } from './encryption.ts';
import { navigate, route, toChat } from '../route.ts';
import type { Dialog } from './dialog.ts';
import { lastError } from './outbox.ts';
import { dialogs } from './state.ts';
import { scheduleSync } from './sync.ts';
import { usersMay } from './message-limits.ts';

export const directWith = (user: string): Dialog | undefined =>
  [...dialogs.value.values()].find((d) => d.peer === user && !d.former && !isSecret(d.conversation_id));

/** mayMessage reports whether the user has a direct chat with someone, or may create one. */
export const mayMessage = (user: string): boolean => usersMay('create_chats') || Boolean(directWith(user));

/** here returns the open chat's ID. A shared group can grant permission to message its members. */
const here = () =>
  route.value.at === 'chat' && !isSecret(route.value.conversation) ? route.value.conversation : undefined;

/**
 * openDirect navigates to the direct chat with a user, creating it if needed. `via` is a group shared with
 * that user.
 */
export async function openDirect(user: string, via = here()) {
  const existing = directWith(user);
  if (existing) return navigate(toChat(existing.conversation_id!));
  await openSoon(call('Directs.Open', { user_id: user, conversation_id: via || undefined }));
}

/** openSoon navigates to a newly created chat once it appears in the chat list, unless the user has moved on. */
export async function openSoon(reply: Promise<{ conversation_id?: number }>) {
  const from = location.hash;
  try {
    const { conversation_id = 0 } = await reply;
    scheduleSync();
    const stop = effect(() => {
      if (!dialogs.value.has(conversation_id)) return;
      if (location.hash === from) navigate(toChat(conversation_id));
      queueMicrotask(() => stop());
    });
  } catch (e) {
    lastError.value = (e as KithError).message;
  }
}
