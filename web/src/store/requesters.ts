// Tracks the senders of requests and invitations since the page loaded, so that they are still treated as
// strangers after a request is declined or withdrawn.

import { effect, signal } from '@preact/signals';
import { invitations } from './invitations.ts';
import { dialogs, requests } from './state.ts';
import { followRequests } from './follows.ts';
import { incomingFriendRequests } from './pending-friends.ts';

/**
 * Maps each requester to the IDs of the groups that they invited the user to. 0 stands for any other kind
 * of request.
 */
const askers = signal<ReadonlyMap<string, readonly number[]>>(new Map());

/** isUnacceptedRequester reports whether `user` has sent requests and none of them was accepted. */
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

/**
 * recordAccepted records an acceptance that creates no friendship, chat or membership, such as approving a
 * follower.
 */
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
