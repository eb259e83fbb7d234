import 'fake-indexeddb/auto';
import { expect, test } from 'vitest';
import { AttachmentStore, chunkBytes } from './attachment-store.ts';
import { randomId } from './crypto.ts';

const file = Uint8Array.from({ length: 2 * chunkBytes + 5 }, (_, i) => i % 251);
const isSlice = (got: Uint8Array | undefined, start: number, end: number) =>
  got?.length === end - start && got.every((byte, i) => byte === file[start + i]);

test('a file is read whole or by range, also by another connection', async () => {
  const name = randomId();
  await new AttachmentStore(name).write('a', file);
  const store = new AttachmentStore(name);
  expect(await store.list()).toEqual([{ ref: 'a', bytes: file.length }]);
  expect(isSlice(await store.read('a'), 0, file.length)).toBe(true);
  expect(isSlice(await store.read('a', chunkBytes - 2, chunkBytes + 2), chunkBytes - 2, chunkBytes + 2)).toBe(true);
  expect(isSlice(await store.read('a', file.length - 1, file.length + 9), file.length - 1, file.length)).toBe(true);
});

test('an incomplete file is invisible, and deleting a file leaves the others', async () => {
  const store = new AttachmentStore(randomId());
  await store.write('ab', file.subarray(0, 3));
  await store.writePartial('a', 0, file.subarray(0, chunkBytes));
  expect([await store.has('a'), await store.read('a'), await store.partialSize('a')]).toEqual([
    false,
    undefined,
    chunkBytes,
  ]);
  await store.delete('a');
  expect(await store.partialSize('a')).toBe(0);
  expect(isSlice(await store.read('ab'), 0, 3)).toBe(true);
});

test('discarding a failed download spares a file that was completed meanwhile', async () => {
  const store = new AttachmentStore(randomId());
  await store.writePartial('failed', 0, file.subarray(0, chunkBytes));
  await store.write('restored', file);
  await store.deletePartial('failed');
  await store.deletePartial('restored');
  expect(await store.partialSize('failed')).toBe(0);
  expect(isSlice(await store.read('restored'), 0, file.length)).toBe(true);
});
