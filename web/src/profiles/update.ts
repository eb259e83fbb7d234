// Optimistic updates of the user's own profile.

import type { Refused, Request } from '../api/socket.ts';
import { post } from '../store/outbox.ts';
import { learn, me, person } from '../store/state.ts';

type ProfileChange = Omit<Request<'Profiles.Change'>, 'request_id'>;

/** updateProfile changes the profile at once, and back if the server refuses. */
export async function updateProfile(change: ProfileChange) {
  const old = person(me.value);
  const before = Object.fromEntries(Object.keys(change).map((k) => [k, old[k as keyof ProfileChange]]));
  learn([{ user_id: me.value, ...change }]);
  await post('Profiles.Change', change).catch((e: Refused) => {
    learn([{ user_id: me.value, ...before }]);
    throw e;
  });
}
