import { expect, test } from 'vitest';
import { rankInvitable } from './invitable.ts';

test('people are listed once, by count and then by name, unless another of their numbers matched', () => {
  const entries = [
    { first_name: 'Zoe', min_contacts: 6 },
    { first_name: 'Zoe' },
    { first_name: 'Max' },
    { first_name: 'Bob', min_contacts: 11 },
    { first_name: 'Ann', last_name: 'Lee' },
  ];
  expect(rankInvitable(entries, [{ first_name: 'Bob', imported: true }, { first_name: 'Max' }], 'en')).toEqual([
    { name: 'Zoe', count: 6 },
    { name: 'Ann Lee', count: 0 },
    { name: 'Max', count: 0 },
  ]);
});
