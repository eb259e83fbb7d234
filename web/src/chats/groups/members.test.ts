import { expect, test } from 'vitest';
import type { Event } from '@kith/sdk/types';
import { applyEvent, mergeMembers, sortByRank } from './members.ts';

const people = [
  { user_id: 'ann', role: 'OWNER' },
  { user_id: 'bob', role: 'MEMBER' },
] as const;
const event = (type: string, body: object) => ({ type, body, at: 7 }) as Event;
const who = (list: readonly { user_id?: string }[]) => list.map((m) => m.user_id).join(' ');

test('who joins comes last, and once', () => {
  expect(who(applyEvent(people, event('MemberJoined', { user_id: 'cat' })))).toBe('ann bob cat');
  expect(applyEvent(people, event('MemberJoined', { user_id: 'bob' }))).toBe(people);
  expect(who(applyEvent(people, event('MembersJoined', { user_ids: ['cat', 'bob', 'dan'] })))).toBe('ann bob cat dan');
});

test('who leaves or is removed is gone', () => {
  expect(who(applyEvent(people, event('MemberLeft', { user_id: 'bob' })))).toBe('ann');
  expect(who(applyEvent(people, event('MemberRemoved', { user_id: 'bob' })))).toBe('ann');
});

test('a page may repeat who is there already', () => {
  expect(who(mergeMembers(people, [{ user_id: 'bob' }, { user_id: 'cat' }]))).toBe('ann bob cat');
});

test('the owner comes first, then the admins, then the others in their order', () => {
  const list = applyEvent(
    [{ user_id: 'dan' }, ...people, { user_id: 'cat', role: 'MEMBER' }],
    event('RoleChanged', { user_id: 'cat', role: 'ADMIN' }),
  );
  expect(who(sortByRank(list))).toBe('ann cat dan bob');
});
