// Pure functions that mirror the server's permission rules for display in the UI.

import type { CustomRole, GetGroupResponse, GroupMember, Permissions } from '@kith/sdk/types';
import { rank } from '../../store/dialog.ts';

export const contentRights = [
  'SEND_IMAGES',
  'SEND_VIDEOS',
  'SEND_VOICE',
  'SEND_FILES',
  'SEND_POLLS',
  'SEND_LINKS',
  'REACT',
  'COMMENT',
  'ORGANISE',
  'ADD_TO_ALBUMS',
] as const;
export const memberRights = ['SEND', ...contentRights, 'INVITE', 'PIN', 'CHANGE_INFO'] as const;
const moderating = [
  'APPROVE',
  'DELETE_MESSAGES',
  'RESTRICT',
  'BAN',
  'SEE_LOG',
  'CHANGE_SETTINGS',
  'MANAGE_ROLES',
] as const;
export const allRights = [...memberRights, 'MENTION_ALL' as const, ...moderating];
export type Right = (typeof allRights)[number];

const ofTribes: Right[] = ['COMMENT', 'ORGANISE', 'ADD_TO_ALBUMS'];

/** applicableRights filters out the rights that have no effect in this type of conversation. */
export const applicableRights = <R extends Right>(rights: readonly R[], { type }: GetGroupResponse) =>
  rights.filter((r) => (r === 'MENTION_ALL' ? type === 'GROUP' : !ofTribes.includes(r) || type === 'TRIBE'));

const moderates = (right: string) => (moderating as readonly string[]).includes(right);

function byRank(p: Permissions, of: 'MEMBER' | 'ADMIN', right: Right): boolean {
  if (right === 'SEND' || right === 'INVITE' || right === 'PIN' || right === 'CHANGE_INFO')
    return rank[of] >= rank[p[right.toLowerCase() as Lowercase<typeof right>] ?? 'MEMBER'];
  return of === 'ADMIN' || (!moderates(right) && right !== 'MENTION_ALL' && !p.withheld?.includes(right));
}

/** difference returns the rights that a user of rank `of` gains and loses when their custom role changes. */
export function difference(p: Permissions, of: 'MEMBER' | 'ADMIN', from: CustomRole, to: CustomRole) {
  const can = (role: CustomRole, right: Right) =>
    (byRank(p, of, right) || Boolean(role.allows?.includes(right))) && !role.denies?.includes(right);
  return {
    gains: allRights.filter((r) => can(to, r) && !can(from, r)),
    loses: allRights.filter((r) => can(from, r) && !can(to, r)),
  };
}

export const rolesOf = (group: GetGroupResponse | undefined, m: GroupMember) =>
  group?.roles?.filter((r) => m.roles?.includes(r.id!)) ?? [];

/**
 * outranks reports whether the current user ranks above `them`. As on the server, the order is owner,
 * admin, moderator, member.
 */
export function outranks(group: GetGroupResponse, them: GroupMember): boolean {
  const standing = (m: GroupMember) =>
    rank[m.role ?? 'MEMBER'] +
    (m.role === 'MEMBER' && group.type !== 'CHANNEL' && rolesOf(group, m).some((r) => r.allows?.some(moderates))
      ? 0.5
      : 0);
  return standing(group.me ?? {}) > standing(them);
}
