import 'fake-indexeddb/auto';
import { expect, test } from 'vitest';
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
