// The user's pending invitations to groups and channels.

import type { GetGroupResponse, Invitation } from '@kith/sdk/types';
import { userResource, type Action } from './resource.ts';

export interface GroupInvitation extends Invitation {
  to: GetGroupResponse;
}

/** applyAction optimistically removes an invitation that the user accepted or declined. */
export function applyAction(
  invitations: readonly GroupInvitation[],
  { method, request }: Action,
): readonly GroupInvitation[] {
  if (method !== 'Groups.Join' && method !== 'Groups.Decline') return invitations;
  return invitations.filter((i) => i.conversation_id !== request.conversation_id);
}

/** invitations lists pending invitations, newest first. */
export const invitations = userResource<readonly GroupInvitation[]>({
  key: 'invitations',
  initial: [],
  apply: applyAction,
  events: ['InvitationReceived', 'InvitationEnded'],
  async fetcher(call) {
    const all = (await call('Groups.Invitations', {})).invitations ?? [];
    const known = await Promise.all(
      all.map(async (i) => ({
        ...i,
        to: await call('Groups.Get', { conversation_id: i.conversation_id! }).catch(() => undefined),
      })),
    );
    return known.filter((i): i is GroupInvitation => Boolean(i.to)).sort((a, b) => b.at! - a.at!); // Skip groups that are no longer accessible.
  },
});
