// Who has made a request of any kind during this visit. One that ends without a yes leaves them a stranger.

import { effect, signal } from '@preact/signals';
import { invitations } from '../groups/invitations.ts';
import { dialogs, requests } from '../store/state.ts';
import { followRequests } from './follows.ts';
import { incomingFriendRequests } from './pending-friends.ts';

/** askers have the groups to which they have invited the person, and 0 for any other request. */
const askers = signal<ReadonlyMap<string, readonly number[]>>(new Map());

/** isUnacceptedRequester says whether somebody has asked, and the person has agreed to nothing. */
export const isUnacceptedRequester = (user: string) =>
  Boolean(askers.value.get(user)?.every((group) => !dialogs.value.has(group)));

export function recordRequesters(all: readonly { user_id?: string; group?: number }[]) {
  const news = all.filter(({ user_id, group = 0 }) => !askers.peek().get(user_id!)?.includes(group));
  if (news.length)
    askers.value = news.reduce(
      (next, { user_id, group = 0 }) => next.set(user_id!, [...(next.get(user_id!) ?? []), group]),
      new Map(askers.peek()),
    );
}

/** recordAccepted is for a yes that makes no friend, chat or group of the person's. */
export function recordAccepted(user: string) {
  askers.value = new Map([...askers.value].filter(([other]) => other !== user));
}

effect(() =>
  recordRequesters([
    ...incomingFriendRequests(),
    ...followRequests.value,
    ...requests.value.map((d) => ({ user_id: d.peer })),
    ...invitations.value.map((i) => ({ user_id: i.by, group: i.conversation_id })),
  ]),
);
