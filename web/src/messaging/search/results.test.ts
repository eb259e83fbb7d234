import { signal } from '@preact/signals';
import { expect, test, vi } from 'vitest';
import type { FoundMessage } from '@kith/sdk/types';

let comments = [1, 2, 3];
const call = vi.fn(async (method: string, { cursor }: { cursor: string }) => {
  const at = Number(cursor); // Each page has one comment.
  const found: FoundMessage[] = [{ conversation_id: 1, seq: 1, thread_id: 2, comment: comments[at] }];
  return method === 'Search.Names' || method === 'MemberDirectory.Search'
    ? {}
    : { found, cursor: at + 1 < comments.length ? `${at + 1}` : undefined };
});
vi.doMock('../../api/socket.ts', () => ({ connected: signal(true), call }));
vi.doMock('../../store/sync.ts', () => ({ onEvent: () => () => {} }));
vi.doMock('../../route.ts', () => ({}));
const hasEncryptedChats = signal(false);
vi.doMock('../../store/encrypted-history.ts', () => ({ hasEncryptedChats }));
const [plainChat, secretChat] = [1, -1];
const { endSearch, filters, searchText, setSearchText } = await import('../../store/search.ts');
const { busy, loadMore, recheck, results, searchServer } = await import('./results.ts');
const shown = () => results.value?.hits.map((hit) => hit.comment);

test('a deleted comment leaves results that are open, and the pages that were loaded stay', async () => {
  searchText.value = 'kayak';
  await vi.waitFor(() => expect(shown()).toEqual([1]));
  loadMore();
  await vi.waitFor(() => expect(shown()).toEqual([1, 2]));
  comments = [1, 3];
  recheck();
  await vi.waitFor(() => expect(shown()).toEqual([1, 3]));

  call.mockRejectedValueOnce({ code: 'overloaded' });
  recheck();
  await vi.waitFor(() => expect(call.mock.settledResults.at(-1)?.type).toBe('rejected'));
  expect([shown(), results.value?.refused]).toEqual([[1, 3], undefined]);
});

test('on a device with encrypted chats, only the text that the user has chosen to send is searched', () => {
  endSearch();
  hasEncryptedChats.value = true;
  setSearchText('biopsy');
  expect(busy.value).toBe(false);
  searchServer();
  expect(busy.value).toBe(true);
  setSearchText('biopsy result');
  expect(busy.value).toBe(false);

  filters.value = { within: secretChat };
  setSearchText('diagnosis');
  filters.value = { within: plainChat };
  expect(busy.value).toBe(false);
  setSearchText('kayak');
  expect(busy.value).toBe(true);
  endSearch();
});
