import { expect, test } from 'vitest';
import type { GetGroupResponse, Permissions } from '@kith/sdk/types';
import { difference, outranks } from './rights.ts';

const muted: Permissions = {
  send: 'ADMIN',
  invite: 'MEMBER',
  pin: 'ADMIN',
  change_info: 'OWNER',
  withheld: ['SEND_LINKS'],
};

test('a role changes only what the rank does not say already', () => {
  const role = {
    allows: ['SEND', 'SEND_LINKS', 'REACT', 'CHANGE_INFO'],
    denies: ['INVITE', 'BAN'],
  } satisfies Parameters<typeof difference>[2];
  expect(difference(muted, 'MEMBER', {}, role)).toEqual({
    gains: ['SEND', 'SEND_LINKS', 'CHANGE_INFO'],
    loses: ['INVITE'],
  });
  expect(difference(muted, 'ADMIN', {}, role)).toEqual({ gains: ['CHANGE_INFO'], loses: ['INVITE', 'BAN'] });
  expect(difference(muted, 'MEMBER', role, role)).toEqual({ gains: [], loses: [] });
});

test('a moderator outranks members, but neither moderators nor admins', () => {
  const group: GetGroupResponse = {
    roles: [
      { id: 1, allows: ['BAN'] },
      { id: 2, allows: ['PIN'] },
    ],
    me: { role: 'MEMBER', roles: [1] },
  };
  expect([
    outranks(group, { role: 'MEMBER', roles: [2] }),
    outranks(group, { role: 'MEMBER', roles: [1] }),
    outranks(group, { role: 'ADMIN' }),
  ]).toEqual([true, false, false]);
});
