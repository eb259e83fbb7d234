import { expect, test } from 'vitest';
import { find, without } from './results.ts';

const people = (within: Record<string, number>) =>
  Object.entries(within).map(([user_id, within_km]) => ({ user_id, within_km }));
const ask = async (cursor: string) =>
  cursor ? { people: people({ bob: 10, cat: 2, dan: 5 }) } : { people: people({ ann: 2, bob: 10 }), cursor: 'next' };

test('somebody who is in two pages is listed once, and a later page can have somebody nearer', async () => {
  expect(await find(5, ask)).toEqual({
    alike: [],
    rings: [
      [2, ['ann', 'cat']],
      [5, ['dan']],
      [10, ['bob']],
    ],
    more: false,
  });
});

test('no more pages are asked for than are wanted', async () => {
  expect(await find(1, ask)).toEqual({
    alike: [],
    rings: [
      [2, ['ann']],
      [10, ['bob']],
    ],
    more: true,
  });
});

test('who shares interests keeps the order of the server, and is in no ring', async () => {
  const alike = [
    { user_id: 'eve', within_km: 10, shared: ['go', 'tea'] },
    { user_id: 'fay', within_km: 2, shared: ['go'] },
  ];
  expect(await find(1, async () => ({ people: [...alike, ...people({ ann: 2 })] }))).toEqual({
    alike,
    rings: [[2, ['ann']]],
    more: false,
  });
});

test('removing users also removes their empty distance groups', async () => {
  const found = { ...(await find(5, ask)), alike: people({ eve: 2 }) };
  expect(without(found, ['ann', 'bob', 'dan', 'eve'])).toEqual({ alike: [], rings: [[2, ['cat']]], more: false });
});
