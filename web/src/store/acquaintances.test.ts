import { expect, test, vi } from 'vitest';

const members: Record<number, string[]> = { 7: ['ann', 'bob', 'cat'], 8: ['ann', 'bob', 'dan'] };
vi.mock('../api/socket.ts', () => ({
  call: async (_: string, r: { conversation_id: number }) => ({
    members: members[r.conversation_id]!.map((user_id) => ({ user_id })),
  }),
}));
const enqueue = vi.fn(async (_: string, r: { user_ids: string[] }) => ({
  refused: r.user_ids.filter((id) => id === 'eve'),
}));
vi.mock('./outbox.ts', () => ({
  enqueue: (method: string, request: { user_ids: string[] }) => enqueue(method, request),
}));

const { acquaintances, commonGroups, invite, loadAcquaintances } = await import('./acquaintances.ts');
const { dialogs, me } = (await import('../api/client.ts')).kith.core.store;

me.value = 'ann';
dialogs.value = new Map([
  [6, { conversation_id: 6, peer: 'bob', joined_at: 3 }],
  [7, { conversation_id: 7, joined_at: 2, info: { type: 'GROUP', members: 3 } }],
  [8, { conversation_id: 8, joined_at: 1, info: { type: 'GROUP', members: 3 } }],
  [9, { conversation_id: 9, info: { type: 'CHANNEL', members: 3 } }],
]);
await loadAcquaintances();

test('one knows the people of directs and groups, but oneself is none of them', () => {
  expect(acquaintances.value).toEqual(['bob', 'cat', 'dan']);
  expect(commonGroups('bob').map((d) => d.conversation_id)).toEqual([7, 8]);
});

test('people are invited from where one knows them, and who is not there yet is returned', async () => {
  expect(await invite(7, ['bob', 'dan', 'eve'])).toEqual({ invited: [], refused: ['eve'] });
  expect(enqueue.mock.calls.map(([, r]) => r)).toEqual([
    { conversation_id: 7, user_ids: ['bob', 'eve'] },
    { conversation_id: 7, user_ids: ['dan'], via: 8 },
  ]);
});
