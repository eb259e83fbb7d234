import { expect, test } from 'vitest';
import { learn, meet, nameOf, person, whenAsked } from './state.ts';

test('people are asked for once, together, unless the server has just spoken of them', async () => {
  const asked: string[][] = [];
  whenAsked((ids) => asked.push(ids));
  learn([{ user_id: 'old', first_name: 'Kept' }], true);
  learn([{ user_id: 'new', first_name: 'Told' }]);
  learn([{ user_id: 'there', presence: { online: true } }]);
  for (const id of ['old', 'new', 'there', 'nobody', 'old']) person(id);
  await new Promise((resolve) => setTimeout(resolve, 5));
  expect(asked).toEqual([['old', 'there', 'nobody']]);
  expect(nameOf(person('old'))).toBe('Kept');
});

test('a username stays until a card that would have it does not', () => {
  for (const [next, want] of [
    [{}, 'ann'],
    [{ may_write: true }, undefined],
    [{ gone: true }, undefined],
  ] as const) {
    meet([{ user_id: 'found', username: 'ann' }]);
    meet([{ user_id: 'found', ...next }]);
    expect(person('found').username).toBe(want);
  }
});
