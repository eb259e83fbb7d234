// Optimistic updates of the user's own profile.

import type { KithError, Request } from '../../api/socket.ts';
import { enqueue } from '../../store/outbox.ts';
import { updatePeople, me, person } from '../../store/state.ts';

type ProfileChange = Omit<Request<'Profiles.Change'>, 'request_id'>;

/** updateProfile applies a change immediately, and rolls it back if the server rejects it. */
export async function updateProfile(change: ProfileChange) {
  const old = person(me.value);
  const before = Object.fromEntries(Object.keys(change).map((k) => [k, old[k as keyof ProfileChange]]));
  updatePeople([{ user_id: me.value, ...change }]);
  await enqueue('Profiles.Change', change).catch((e: KithError) => {
    updatePeople([{ user_id: me.value, ...before }]);
    throw e;
  });
}
