import { expect, test } from 'vitest';
import { createQueuedBlobs } from './queued-blobs.ts';

test('queued files survive a restart in a storage that rejects Blobs', async () => {
  const rows = new Map<string, unknown>();
  const write = async (changes: [string, unknown[]][]) => {
    for (const [key, value] of changes) {
      if (value.some((part) => part instanceof Blob)) throw new Error('cannot store a Blob');
      rows.set(key, value);
    }
  };
  const storage = { write, writeDurably: write, read: async () => rows };
  const start = () => createQueuedBlobs({ onError() {} } as never, storage as never);
  await start().put('1', [new Blob(['photo'], { type: 'image/png' })]);
  const [file] = (await start().get('1')) ?? [];
  expect([file?.type, await file?.text()]).toEqual(['image/png', 'photo']);
});
