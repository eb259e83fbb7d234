import { expect, test } from 'vitest';
import { updatePeople, replacePeople, nameOf, person, setPersonLoader } from './state.ts';

test('people are asked for once, together, unless the server has just spoken of them', async () => {
  const asked: string[][] = [];
  setPersonLoader((ids) => asked.push(ids));
  updatePeople([{ user_id: 'old', first_name: 'Kept' }], true);
  updatePeople([{ user_id: 'new', first_name: 'Told' }]);
  updatePeople([{ user_id: 'there', presence: { online: true } }]);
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
    replacePeople([{ user_id: 'found', username: 'ann' }]);
    replacePeople([{ user_id: 'found', ...next }]);
    expect(person('found').username).toBe(want);
  }
});
