import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { pending } from './outbox.ts';
import { dialogs } from './state.ts';

vi.stubGlobal('addEventListener', () => {});
const { setDraft } = await import('./drafts.ts');

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

test('offline, a pause in typing queues the draft, which replaces the one before it', async () => {
  Object.assign(dialogs, { value: new Map([[1, { conversation_id: 1 }]]) });
  for (const text of ['on', 'on my way']) {
    setDraft(1, { text });
    await vi.advanceTimersByTimeAsync(1000);
  }
  expect(pending('Dialogs.SetDraft', 1).map(({ request }) => request.text)).toEqual(['on my way']);
});
