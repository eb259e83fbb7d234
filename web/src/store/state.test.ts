import { expect, test } from 'vitest';
import { nameOf } from './state.ts';

test('an ID is shown as a name only if the loaded card has no other', () => {
  expect(nameOf({ user_id: '3djg3hmeot62' })).toBe('…');
  expect(nameOf({ user_id: '3djg3hmeot62', receivedAt: 1 })).toBe('3djg3hmeot62');
});
