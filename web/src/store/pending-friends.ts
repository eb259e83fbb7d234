// Incoming and outgoing friend requests.

import type { PendingFriend } from '@kith/sdk/types';
import { fetchAllPages, userResource, type Action } from './resource.ts';
import { serverNow } from './time.ts';

/** applyAction optimistically applies a pending action to the friend requests. */
export function applyAction(pending: readonly PendingFriend[], { method, request }: Action): readonly PendingFriend[] {
  switch (method) {
    case 'Friends.Accept':
    case 'Friends.Decline':
    case 'Friends.Withdraw':
      return pending.filter((p) => p.user_id !== request.user_id);
    case 'Friends.SendRequest': // Only the server can check answers, so requests with answers are not added.
      return request.answers?.length || pending.some((p) => p.user_id === request.user_id)
        ? pending
        : [...pending, { user_id: request.user_id, sent: true, at: serverNow(), text: request.text }];
    default:
      return pending;
  }
}

export const pendingFriends = userResource<readonly PendingFriend[]>({
  key: 'pending friends',
  initial: [],
  apply: applyAction,
  events: ['FriendChanged'],
  fetcher: (call) =>
    fetchAllPages(async (cursor) => {
      const { requests: items = [], cursor: next } = await call('Friends.Requests', { cursor });
      return { items, cursor: next };
    }),
});

/** incomingFriendRequests returns the requests awaiting the user's approval, newest first. */
export const incomingFriendRequests = () => pendingFriends.value.filter((p) => !p.sent).sort((a, b) => b.at! - a.at!);
