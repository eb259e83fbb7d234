// Whom the person follows, and who wants to follow them.

import { call } from '../api/socket.ts';
import type { PendingFollower } from '../api/types.gen.ts';
import { openSoon } from '../dialogs/direct.ts';
import type { Dialog } from '../store/dialog.ts';
import { fetchAllPages, userResource } from '../store/resource.ts';
import { dialogs } from '../store/state.ts';

/** pageOf is somebody's page, if the person follows them. */
export const pageOf = (user: string): Dialog | undefined =>
  [...dialogs.value.values()].find((d) => d.info?.page_of === user);

/** openOwnPage leads to the person's own page, which may not be there yet. */
export const openOwnPage = () => openSoon(call('Pages.Open', {}));

/** followRequests are those who wait for the person's answer. */
export const followRequests = userResource<readonly PendingFollower[]>({
  key: 'wanting to follow',
  first: [],
  events: ['FollowersChanged'],
  after: (there, { method, request }) =>
    method === 'Pages.Accept' || method === 'Pages.Decline'
      ? there.filter((p) => p.user_id !== request.user_id)
      : there,
  ask: (call) =>
    fetchAllPages(async (cursor) => {
      const { people: items = [], cursor: next } = await call('Pages.Requests', { cursor });
      return { items, cursor: next };
    }),
});
