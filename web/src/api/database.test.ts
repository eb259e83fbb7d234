// Opens what the previous release's web client left in a browser.

import 'fake-indexeddb/auto';
import { indexedDbStorage } from '@kith/sdk';
import { expect, test, vi } from 'vitest';

const token = `header.${btoa('{"sub":"ann","tenant":"demo","device":"laptop"}').replaceAll('=', '')}.signature`;
const secrets: Record<string, string> = {
  'kith-token': token,
  'kith-token demo ann': '1',
  'kith-installation': 'secret',
  'kith-refresh ann laptop': 'request',
  'kith/demo/ann/encrypted': '["9"]',
};
vi.stubGlobal('localStorage', Object.assign(secrets, { getItem: (key: string) => secrets[key] ?? null }));
vi.stubGlobal('sessionStorage', { getItem: () => null, setItem() {} });
vi.stubGlobal('addEventListener', () => {});
vi.stubGlobal(
  'WebSocket',
  class {
    close() {}
  },
);

const hello = { type: 'MessageSent', seq: 4, at: 1, by: 'bob', body: { content: { text: { text: 'hello' } } } };
const send = (id: string, at: number, content: object) => ({
  id,
  at,
  method: 'Messages.Send',
  held: true,
  request: { conversation_id: 7, content },
});
const part = { as: 'new-1', name: 'a.jpg', mime: 'image/jpeg', bytes: 5, mode: 'image' };
const queued = [
  { ...send('photo', 1, { image: { media: { ref: 'new-1' } } }), parts: [part], batch: 'one' },
  send('caption', 2, { text: { text: 'that was the photo' } }),
  { ...send('unanswered', 3, { text: { text: 'did you get it?' } }), held: false, sentAt: 3, afterSeq: 4 },
  { ...send('refused', 4, { text: { text: 'no' } }), error: { code: 'denied', message: 'only admins can write' } },
  { id: 'draft', at: 5, method: 'Dialogs.SetDraft', held: true, request: { conversation_id: 6, text: 'offline' } },
];
const rows = {
  token: 'cursor',
  dialogs: [{ conversation_id: 7, pendingRead: 4, settings: { draft: { text: 'in the chat' } }, state: { head: 4 } }],
  people: [{ user_id: 'bob', first_name: 'Bob' }],
  'log:7': { rows: [hello], before: true, after: false },
  ...Object.fromEntries(queued.map((item) => [`outbox:${item.id}`, item])),
  'blobs:photo': [new Blob(['bytes'])],
  'thread-draft:8': { thread: 8, chat: 7, seq: 4, text: 'in the thread' },
  'mine:blocked': ['eve'],
};

test('the session, the cache, drafts, queued messages and their files survive', async () => {
  const database = indexedDbStorage('kith/demo/ann');
  await database.write(Object.entries(rows));
  const { kith } = await import('./client.ts');
  const { auth } = await import('./session.ts');
  const { draftIn } = await import('../store/drafts.ts');
  const { engineName, isEncrypted } = await import('../store/encrypted.ts');
  const { load } = await import('../store/persist.ts');
  const { startSync } = await import('../store/sync.ts');
  await startSync();

  expect([kith.userId, auth.canRefresh(), auth.installation().secret]).toEqual(['ann', true, 'secret']);
  expect([engineName(), isEncrypted(9)]).toEqual(['kith/demo/ann/encryption/laptop', true]);
  expect(kith.outbox.items.value).toEqual(queued);
  expect(await (await kith.queuedFiles('photo'))![0]!.text()).toBe('bytes');
  expect([6, 7, 8].map((chat) => draftIn(chat).text)).toEqual(['offline', 'in the chat', 'in the thread']);
  expect([kith.state.hasSynced(), kith.state.dialogs.value.get(7)?.pendingRead]).toEqual([true, 4]);
  expect(kith.state.log(7).value.rows).toEqual([hello]);
  expect(kith.state.people.person('bob').first_name).toBe('Bob');
  expect((await load('mine:')).get('mine:blocked')).toEqual(['eve']);
  expect((await database.read('log:')).size, 'a deleted message would stay in the old row').toBe(0);
  await kith.close();
});
