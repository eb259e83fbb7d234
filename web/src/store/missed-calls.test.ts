import { expect, test } from 'vitest';
import { missedCallFrom } from './missed-calls.ts';
import { updatePeople } from './state.ts';

test('a blocked user’s group call is not a missed call', () => {
  updatePeople([
    { user_id: 'bob', first_name: 'Bob' },
    { user_id: 'eve', first_name: 'Eve', blocked: true },
  ]);
  const group = { conversation_id: 1 };
  expect(missedCallFrom(group, 'bob', { outcome: 'MISSED' })).toBe(true);
  expect(missedCallFrom(group, 'eve', { outcome: 'MISSED' })).toBe(false);
  expect(missedCallFrom({ peer: 'eve' }, 'eve', { outcome: 'MISSED' })).toBe(true); // It rang before the block.
});
