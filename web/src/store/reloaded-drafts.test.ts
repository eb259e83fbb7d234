import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { holdDraft, takeHeldDrafts } from './reloaded-drafts.ts';

const user = vi.hoisted(() => ({ name: 'ann' }));
vi.mock('./persist.ts', () => ({ beforeErase: new Set(), storageKey: () => user.name }));

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

const texts = () => takeHeldDrafts().map(({ draft }) => draft.text);

test('a held draft returns once, and only for its owner and within a minute', () => {
  holdDraft(1, { text: 'on my way' });
  expect([texts(), texts()]).toEqual([['on my way'], []]);

  holdDraft(1, { text: 'old' });
  vi.advanceTimersByTime(60_000);
  expect(texts()).toEqual([]);

  holdDraft(1, { text: 'private' });
  user.name = 'bob';
  expect([texts(), sessionStorage.length]).toEqual([[], 0]);
});
