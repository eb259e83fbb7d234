import { expect, test, vi } from 'vitest';
import { createPeople } from './people.ts';
import { createTimers } from './timers.ts';

const call = vi.fn().mockResolvedValue({});
const { person, replacePeople, updatePeople } = createPeople(createTimers(), call);

test('missing and stale cards are fetched once, in one request', async () => {
  updatePeople([{ user_id: 'old', first_name: 'Kept' }], true);
  updatePeople([{ user_id: 'new', first_name: 'Told' }]);
  updatePeople([{ user_id: 'there', presence: { online: true } }]);
  for (const id of ['old', 'new', 'there', 'nobody', 'old']) person(id);
  await vi.waitFor(() => expect(call.mock.calls).toEqual([['People.Get', { user_ids: ['old', 'there', 'nobody'] }]]));
  expect(person('old').first_name).toBe('Kept');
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
