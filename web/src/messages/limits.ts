// For how long the server lets people edit and revoke, so that nothing is offered that it would refuse.

import { call } from '../api/socket.ts';
import type { MessageLimitsResponse } from '../api/types.gen.ts';
import { moderates, type Dialog } from '../store/dialog.ts';
import { load, save } from '../store/persist.ts';
import type { Message } from '../store/log.ts';
import { me } from '../store/state.ts';
import { onEvent } from '../store/sync.ts';
import { serverNow, setTime } from '../store/time.ts';

/** read is when the server has said them, by this device's clock. */
type Limits = MessageLimitsResponse & { read?: number };

const unlimited = -1;

/** Until the server has said them once, it decides about the person's own messages. */
let limits: Limits = { edit_ms: unlimited, revoke_direct_ms: unlimited, revoke_group_ms: unlimited };

function learn(said: Limits) {
  limits = said;
  if (said.now && said.read) setTime({ server: said.now, device: said.read, speed: said.clock_speed ?? 1 });
}

void load<Limits>('limits').then((kept) => {
  if (!limits.now) learn(kept.get('limits') ?? limits);
});
onEvent(({ type }) => {
  if (type !== 'Connected') return;
  call('Messages.Limits', {}).then(
    (said) => {
      learn({ ...said, read: Date.now() });
      return save('limits', limits);
    },
    () => {},
  ); // The next connection asks again.
});

const within = (at: number, ms = 0) => ms === unlimited || (ms > 0 && serverNow() - at <= ms);

/** stillEditable says whether the time to edit a message has not ended. */
export const stillEditable = (sentAt: number) => within(sentAt, limits.edit_ms);

/** revocable says whether the person can delete a message for everybody. */
export function revocable(d: Dialog, message: Message): boolean {
  const mine = message.by === me.value;
  if (d.peer)
    return (
      d.side !== 'ASKED' &&
      (mine || Boolean(limits.revoke_direct_by_either)) &&
      within(message.at, limits.revoke_direct_ms)
    );
  return moderates(d, 'DELETE_MESSAGES') || (mine && within(message.at, limits.revoke_group_ms));
}

/** clearable says whether the person can delete all messages of a chat for both people. */
export const clearable = (d: Dialog) => Boolean(d.peer && !d.side && limits.clear_direct);
