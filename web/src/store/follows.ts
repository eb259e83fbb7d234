// Followed pages and incoming follow requests.

import { call } from '../api/socket.ts';
import type { PendingFollower } from '@kith/sdk/types';
import { openSoon } from './directs.ts';
import type { Dialog } from './dialog.ts';
import { fetchAllPages, userResource } from './resource.ts';
import { dialogs, me } from './state.ts';
import { offers } from './features.ts';
import { usersMay } from './message-limits.ts';

/** pageOf returns a user's page, or undefined if the current user does not follow it. */
export const pageOf = (user: string): Dialog | undefined =>
  [...dialogs.value.values()].find((d) => d.info?.page_of === user);

/** hasOwnPage reports whether the user has a page or can create one. */
export const hasOwnPage = () => (offers('followers') && usersMay('create_chats')) || Boolean(pageOf(me.value));

/** openOwnPage opens the user's own page, creating it if needed. */
export function openOwnPage() {
  const page = pageOf(me.value);
  return openSoon(page ? Promise.resolve(page) : call('Pages.Open', {}));
}

/** The follow requests awaiting the user's approval. */
export const followRequests = userResource<readonly PendingFollower[]>({
  key: 'wanting to follow',
  initial: [],
  events: ['FollowersChanged'],
  apply: (existing, { method, request }) =>
    method === 'Pages.Accept' || method === 'Pages.Decline'
      ? existing.filter((p) => p.user_id !== request.user_id)
      : existing,
  fetcher: (call) =>
    fetchAllPages(async (cursor) => {
      const { people: items = [], cursor: next } = await call('Pages.Requests', { cursor });
      return { items, cursor: next };
    }),
});
