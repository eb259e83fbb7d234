// Tracks the server's time limits for editing and revoking messages, and what its policy lets users do, so that the UI
// hides actions that would fail.

import { signal } from '@preact/signals';
import { call } from '../api/socket.ts';
import type { MessageLimitsResponse } from '@kith/sdk/types';
import { chatStates, isSecret } from './encryption.ts';
import { offers, type UserPermission } from './features.ts';
import { isSaved, moderates, type Dialog } from './dialog.ts';
import { load, save } from './persist.ts';
import { isLost, type Message } from '@kith/sdk/log';
import { me } from './state.ts';
import { onEvent } from './sync.ts';
import { serverNow, setTime } from './time.ts';

/** `read` is the device time at which the limits were fetched. */
type Limits = MessageLimitsResponse & { read?: number };

const unlimited = -1;

/** Assume no limits until they are fetched. The server enforces them regardless. */
const limits = signal<Limits>({ edit_ms: unlimited, revoke_direct_ms: unlimited, revoke_group_ms: unlimited });

function learn(said: Limits) {
  limits.value = said;
  if (said.now && said.read) setTime({ server: said.now, device: said.read, speed: said.clock_speed ?? 1 });
}

void load<Limits>('limits').then((kept) => {
  if (!limits.value.now) learn(kept.get('limits') ?? limits.value);
});
onEvent(({ type }) => {
  if (type !== 'Connected') return;
  call('Messages.Limits', {}).then(
    (said) => {
      learn({ ...said, read: Date.now() });
      return save('limits', limits.value);
    },
    () => {},
  ); // Retried on reconnect.
});

/**
 * usersMay reports whether users have a permission. The `needs` option of a method says which one it requires.
 * Until the limits arrive, it uses the tenant's features, which load before the first render.
 */
export const usersMay = (permission: UserPermission): boolean =>
  limits.value.now ? !limits.value[`cannot_${permission}`] : offers(`users_${permission}`);

/**
 * isReadOnlySecret reports whether a conversation is a secret chat in which nothing reaches the peer: it has ended,
 * or users may not create chats. The server cannot tell an old secret chat from a new one.
 */
export const isReadOnlySecret = (conversation = 0): boolean =>
  isSecret(conversation) &&
  (chatStates.value.get(conversation)?.block?.reason === 'closed' || !usersMay('create_chats'));

/** limitsKnown resolves once the limits have been fetched, on this visit or an earlier one. */
export const limitsKnown = new Promise<void>((resolve) => limits.subscribe(({ now }) => now && resolve()));

const within = (at: number, ms = 0) => ms === unlimited || (ms > 0 && serverNow() - at <= ms);

/** stillEditable reports whether a message is within the edit time limit. */
export const stillEditable = (sentAt: number) => within(sentAt, limits.value.edit_ms);

/** revocable reports whether the user can delete a message for everyone. */
export function revocable(d: Dialog, message: Message): boolean {
  const mine = message.by === me.value;
  if (isSaved(d) || d.former || isLost(message.seq)) return false;
  if (isSecret(d.conversation_id)) return !isReadOnlySecret(d.conversation_id);
  if (d.peer)
    return (
      d.side !== 'ASKED' &&
      (mine || Boolean(limits.value.revoke_direct_by_either)) &&
      within(message.at, limits.value.revoke_direct_ms)
    );
  return moderates(d, 'DELETE_MESSAGES') || (mine && within(message.at, limits.value.revoke_group_ms));
}

/** clearable reports whether the user can clear a direct chat's history for both sides. */
export const clearable = (d: Dialog) => Boolean(d.peer && !d.side && limits.value.clear_direct);
