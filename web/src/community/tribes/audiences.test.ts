import { expect, test, vi } from 'vitest';
import { isOffered } from './audiences.ts';

const offers = vi.hoisted(() => vi.fn());
vi.mock('../../store/features.ts', () => ({ offers }));

test.each([
  ['FRIENDS', 'friends'],
  ['FOLLOWERS', 'followers'],
] as const)('%s is offered if its feature is on, or if it still has people', (kind, feature) => {
  offers.mockImplementation((name) => name === feature);
  expect(isOffered({ kind })).toBe(true);
  offers.mockReturnValue(false);
  expect(isOffered({ kind })).toBe(false);
  expect(isOffered({ kind, at_most: 2 })).toBe(true);
  expect(isOffered({ kind: 'MEMBERS' })).toBe(true);
});
