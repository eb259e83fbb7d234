// Opens the databases that the previous release's engine left in a browser.

import 'fake-indexeddb/auto';
import { expect, test } from 'vitest';
import type { Account, Context } from './context.ts';
import { base64, utf8 } from './crypto.ts';
import { Engine } from './engine.ts';
import { done } from './idb.ts';
import { Olm } from './olm.ts';
// A dump of the databases that matrix-sdk-crypto-wasm 18.9.0 created for `account`.
import library from './testdata/olm-18.9.json';

const name = 'kith/demo/ann/encryption/laptop';
const account: Account = {
  recoveryKey: 'AGE-SECRET-KEY-1RECOVERY',
  identity: {},
  address: 'age1laptop',
  addressKey: 'AGE-SECRET-KEY-1ADDRESS',
  storeKey: base64(new Uint8Array(32).fill(7)),
  deviceKeys: JSON.stringify({ keys: { 'ed25519:age1laptop': library.signingKey } }),
};

interface Table {
  name: string;
  indexes?: { name: string; keyPath: string | string[]; unique: boolean }[];
  rows: unknown[][];
}

async function createDatabase(name: string, version: number, tables: Table[]) {
  const request = indexedDB.open(name, version);
  request.onupgradeneeded = () => {
    for (const { name, indexes = [], rows } of tables) {
      const table = request.result.createObjectStore(name);
      for (const index of indexes) table.createIndex(index.name, index.keyPath, index);
      for (const [key, value] of rows) table.put(value, key as IDBValidKey);
    }
  };
  (await done(request)).close();
}

test('the recovery key, the history and a draft survive', async () => {
  const content = { text: { text: 'the only copy' } };
  const stored = {
    account,
    'chat/0000000000000009': {
      id: 9,
      peer: 'bob',
      cursor: 4,
      seen: 4,
      users: ['ann', 'bob'],
      draft: { text: 'unsent' },
    },
    'row/0000000000000009/0000000000000004': { seq: 4, at: 1, by: 'bob', id: 'm', content },
  };
  const secret = await crypto.subtle.generateKey({ name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
  const rows = Object.entries(stored).map(async ([key, value]) => {
    const iv = crypto.getRandomValues(new Uint8Array(12));
    const algorithm = { name: 'AES-GCM', iv, additionalData: utf8(key) };
    return [key, { iv, data: await crypto.subtle.encrypt(algorithm, secret, utf8(JSON.stringify(value))) }];
  });
  await createDatabase(name, 1, [
    { name: 'rows', rows: await Promise.all(rows) },
    { name: 'keys', rows: [['rows', secret]] },
  ]);

  const offline = () => Promise.reject(new Error('offline'));
  const engine = await Engine.open({
    user: 'ann',
    name,
    transport: offline,
    fetchRange: offline,
    update() {},
    crashed() {},
  });
  expect(await engine.recoveryKey()).toBe(account.recoveryKey);
  expect(await engine.call('Messages.History', { conversation_id: 9 })).toMatchObject({
    events: [{ seq: 4, body: { content } }],
  });
  expect((await engine.snapshot()).chats).toMatchObject([[9, { draft: { text: 'unsent' } }]]);
});

test("the device's Olm keys survive", async () => {
  for (const { name, version, stores } of library.databases) await createDatabase(name, version, stores);
  const olm = await Olm.open({ me: 'ann', store: { name } } as Context, account);
  expect(olm.intact).toBe(true);
  olm.close();
});
