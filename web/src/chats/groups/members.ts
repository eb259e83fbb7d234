// Pure functions that update a partially loaded member list.

import type { Event, GroupMember } from '@kith/sdk/types';
import { rank } from '../../store/dialog.ts';

export const rankOf = (m: GroupMember) => rank[m.role ?? 'MEMBER'];

/** mergeMembers appends `more` to `people`, skipping duplicates. */
export function mergeMembers(people: readonly GroupMember[], more: readonly GroupMember[]): readonly GroupMember[] {
  const existing = new Set(people.map((m) => m.user_id));
  const fresh = more.filter((m) => !existing.has(m.user_id));
  return fresh.length ? [...people, ...fresh] : people;
}

/** applyEvent returns the member list after a join, departure or rank change. */
export function applyEvent(people: readonly GroupMember[], event: Event): readonly GroupMember[] {
  const member = (user_id: string) => ({ user_id, role: 'MEMBER' as const, joined_at: event.at });
  switch (event.type) {
    case 'MemberJoined':
      return mergeMembers(people, [member(event.body.user_id!)]);
    case 'MembersJoined':
      return mergeMembers(people, (event.body.user_ids ?? []).map(member));
    case 'MemberLeft':
    case 'MemberRemoved':
      return people.filter((m) => m.user_id !== event.body.user_id);
    case 'RoleChanged':
      return people.map((m) => (m.user_id === event.body.user_id ? { ...m, role: event.body.role } : m));
    default:
      return people;
  }
}

/** changedMembers returns the users who joined or changed rank in an event. */
export function changedMembers({ type, body }: Event): string[] {
  if (type === 'MembersJoined') return body.user_ids ?? [];
  return type === 'MemberJoined' || type === 'RoleChanged' ? [body.user_id!] : [];
}

/** sortByRank puts the owner first, then admins, then other members in their original order. */
export const sortByRank = (people: readonly GroupMember[]) =>
  [...people].sort((a, b) => Math.max(rankOf(b), 1) - Math.max(rankOf(a), 1));
