// The user's block list.

import type { BlockedPerson } from '@kith/sdk/types';
import { fetchAllPages, userResource, type Action } from './resource.ts';
import { serverNow } from './time.ts';

/** applyAction optimistically applies a pending action to the block list, which is sorted newest first. */
export function applyAction(blocked: readonly BlockedPerson[], { method, request }: Action): readonly BlockedPerson[] {
  if (method !== 'Privacy.Block' && method !== 'Privacy.Unblock') return blocked;
  const others = blocked.filter((b) => b.user_id !== request.user_id);
  return method === 'Privacy.Block' ? [{ user_id: request.user_id, at: serverNow() }, ...others] : others;
}

export const blocked = userResource<readonly BlockedPerson[]>({
  key: 'blocked',
  initial: [],
  apply: applyAction,
  events: ['PersonBlocked', 'PersonUnblocked'],
  fetcher: async (call) =>
    [
      ...(await fetchAllPages(async (cursor) => {
        const { people: items = [], cursor: next } = await call('Privacy.Blocked', { cursor });
        return { items, cursor: next };
      })),
    ].sort((a, b) => b.at! - a.at!),
});
