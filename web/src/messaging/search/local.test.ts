import { signal } from '@preact/signals';
import { expect, test, vi } from 'vitest';

const hit = (conversation_id: number, seq: number) => ({
  conversation_id,
  message: { seq, at: 1, body: { content: { text: { text: 'a surprise' } } } },
});
const [hidden, listed] = [1, 2];
const stored = [...Array.from({ length: 150 }, (_, i) => hit(hidden, i + 1)), hit(listed, 1)];
const search = async (query: { conversation_id?: number; limit: number }) =>
  stored.filter((h) => h.conversation_id === (query.conversation_id ?? h.conversation_id)).slice(0, query.limit);

vi.doMock('../../store/encrypted-history.ts', () => ({}));
vi.doMock('../../store/encryption.ts', () => ({ engine: { search } }));
vi.doMock('../../store/state.ts', () => ({ dialogs: signal(new Map([[hidden, { settings: { hidden: true } }]])) }));
vi.doMock('../../store/encrypted.ts', () => ({}));
vi.doMock('../../store/search.ts', () => ({}));
vi.doMock('../../store/sync.ts', () => ({}));
vi.doMock('../../store/time.ts', () => ({ serverNow: () => 2 }));
vi.doMock('./results.ts', () => ({}));
const { searchDevice } = await import('./local.ts');

test('a hidden chat is left out of a search of all chats, and does not crowd out the others', async () => {
  expect((await searchDevice('surprise', {})).map((h) => h.conversation_id)).toEqual([listed]);
});

test('a hidden chat can be searched on its own', async () => {
  expect(await searchDevice('surprise', { within: hidden })).toHaveLength(100);
});
