// Groups and channels to which somebody has invited the person, until they accept or decline.

import type { GetGroupResponse, Invitation } from '../api/types.gen.ts';
import { userResource, type Action } from '../store/resource.ts';

export interface GroupInvitation extends Invitation {
  to: GetGroupResponse;
}

/** applyAction is what is left when the person has answered. */
export function applyAction(
  invitations: readonly GroupInvitation[],
  { method, request }: Action,
): readonly GroupInvitation[] {
  if (method !== 'Groups.Join' && method !== 'Groups.Decline') return invitations;
  return invitations.filter((i) => i.conversation_id !== request.conversation_id);
}

/** invitations have the latest first. */
export const invitations = userResource<readonly GroupInvitation[]>({
  key: 'invitations',
  first: [],
  after: applyAction,
  events: ['InvitationReceived', 'InvitationEnded'],
  async ask(call) {
    const all = (await call('Groups.Invitations', {})).invitations ?? [];
    const known = await Promise.all(
      all.map(async (i) => ({
        ...i,
        to: await call('Groups.Get', { conversation_id: i.conversation_id! }).catch(() => undefined),
      })),
    );
    return known.filter((i): i is GroupInvitation => Boolean(i.to)).sort((a, b) => b.at! - a.at!); // Some may just have ended.
  },
});
