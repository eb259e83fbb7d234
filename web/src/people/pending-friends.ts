// Who wants to be a friend of the person, and whom they have asked.

import type { PendingFriend } from '../api/types.gen.ts';
import { fetchAllPages, userResource, type Action } from '../store/resource.ts';

/** applyAction is who is still waiting when the person has done something. */
export function applyAction(pending: readonly PendingFriend[], { method, request }: Action): readonly PendingFriend[] {
  switch (method) {
    case 'Friends.Accept':
    case 'Friends.Decline':
    case 'Friends.Withdraw':
      return pending.filter((p) => p.user_id !== request.user_id);
    case 'Friends.SendRequest': // Whether answers are right, only the server knows.
      return request.answers?.length || pending.some((p) => p.user_id === request.user_id)
        ? pending
        : [...pending, { user_id: request.user_id, sent: true, at: Date.now(), text: request.text }];
    default:
      return pending;
  }
}

export const pendingFriends = userResource<readonly PendingFriend[]>({
  key: 'pending friends',
  first: [],
  after: applyAction,
  events: ['FriendChanged'],
  ask: (call) =>
    fetchAllPages(async (cursor) => {
      const { requests: items = [], cursor: next } = await call('Friends.Requests', { cursor });
      return { items, cursor: next };
    }),
});

/** incomingFriendRequests are those who wait for the person's answer, the latest first. */
export const incomingFriendRequests = () => pendingFriends.value.filter((p) => !p.sent).sort((a, b) => b.at! - a.at!);
