// Who is in a group or channel, as far as their list is loaded. These functions change
// nothing; they return what it is then.

import type { Event, GroupMember } from '../api/types.gen.ts';
import { rank } from '../store/dialog.ts';

export const rankOf = (m: GroupMember) => rank[m.role ?? 'MEMBER'];

/** mergeMembers are people with more of them, each once. */
export function mergeMembers(people: readonly GroupMember[], more: readonly GroupMember[]): readonly GroupMember[] {
  const there = new Set(people.map((m) => m.user_id));
  const fresh = more.filter((m) => !there.has(m.user_id));
  return fresh.length ? [...people, ...fresh] : people;
}

/** applyEvent is who is there when an event has happened. */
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

/** sortByRank has the owner first, then the admins, then the others as they came. */
export const sortByRank = (people: readonly GroupMember[]) =>
  [...people].sort((a, b) => Math.max(rankOf(b), 1) - Math.max(rankOf(a), 1));
