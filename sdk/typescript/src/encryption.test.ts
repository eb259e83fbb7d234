import 'fake-indexeddb/auto';
import { expect, test, vi } from 'vitest';
import { createEncryption } from './encryption.ts';

test("eraseUser deletes only that user's databases", async () => {
  vi.stubGlobal('isSecureContext', true);
  vi.stubGlobal('Worker', class {});
  const kept = ['kith/demo/anna/encryption/phone', 'other/demo/ann/encryption/phone'];
  for (const name of [...kept, 'kith/demo/ann/encryption/phone', 'kith/demo/ann/encryption/phone/files']) {
    const request = indexedDB.open(name);
    await new Promise((resolve) => (request.onsuccess = resolve));
    request.result.close();
  }
  await createEncryption().eraseUser?.('ann');
  expect((await indexedDB.databases()).map(({ name }) => name).sort()).toEqual(kept);
});
