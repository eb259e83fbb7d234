import 'fake-indexeddb/auto';
import { afterEach, expect, test, vi } from 'vitest';
import { indexedDbStorage } from './indexeddb.ts';

const result = <T>(request: IDBRequest<T>) =>
  new Promise<T>((resolve) => {
    request.onsuccess = () => resolve(request.result);
  });

test('destroy erases the rows and ends, although a suspended tab keeps the database open', async () => {
  const storage = indexedDbStorage('suspended');
  await storage.write([['draft', 'secret']]);
  const suspended = await result(indexedDB.open('suspended'));
  await storage.destroy();
  expect(await result(suspended.transaction('rows').objectStore('rows').count())).toBe(0);
});

afterEach(() => vi.restoreAllMocks());

/** rejectBlobs imitates Safari's private tabs. */
function rejectBlobs() {
  const { put } = IDBObjectStore.prototype;
  vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(function (this: IDBObjectStore, value, key) {
    JSON.stringify(value, (_, part) => {
      if (part instanceof Blob) throw new DOMException('Error preparing Blob/File data', 'UnknownError');
      return part;
    });
    return put.call(this, value, key);
  });
}

test('files survive a restart in a browser that cannot store Blobs', async () => {
  rejectBlobs();
  const file = new File(['photo'], 'a.png', { type: 'image/png', lastModified: 5 });
  const draft = { text: 'look', images: [{ file, poster: new Blob(['poster']) }] };
  await indexedDbStorage('private').write([['draft', draft]]);
  const { text, images } = (await indexedDbStorage('private').read('')).get('draft') as typeof draft;
  expect(images[0]!.file).toMatchObject({ name: 'a.png', type: 'image/png', lastModified: 5 });
  expect([text, await images[0]!.file.text(), await images[0]!.poster.text()]).toEqual(['look', 'photo', 'poster']);
});

test('copying a Blob does not undo a later change of its row', async () => {
  rejectBlobs();
  const storage = indexedDbStorage('discarded');
  await Promise.all([storage.write([['draft', new Blob(['photo'])]]), storage.write([['draft', undefined]])]);
  expect((await storage.read('')).size).toBe(0);
});
