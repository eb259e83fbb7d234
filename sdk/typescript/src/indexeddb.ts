import type { Storage } from './storage.ts';
import { copyBlobs, restoreBlobs } from './stored-blobs.ts';

type Changes = Parameters<Storage['write']>[0];

/** IndexedDbStorage is a Storage that also accepts values such as Blobs, even in Safari's private tabs. */
export interface IndexedDbStorage extends Storage {
  /** destroy closes and deletes the database. */
  destroy(): Promise<void>;
}

/** indexedDbStorage returns a storage for browsers, in the IndexedDB database `name`. */
export function indexedDbStorage(name = 'kith'): IndexedDbStorage {
  const opened = open(name);
  const begin = async (mode: IDBTransactionMode) => (await opened).transaction('rows', mode).objectStore('rows');
  const available = opened.catch(() => undefined); // Each read and write reports the error.
  const close = async () => (await available)?.close();
  /** The last unfinished write of each key. */
  const latestWrites = new Map<string, Changes>();

  async function commit(changes: Changes) {
    const rows = await begin('readwrite');
    const { transaction } = rows;
    try {
      for (const [key, value] of changes) value === undefined ? rows.delete(key) : rows.put(value, key);
    } catch (error) {
      transaction.abort();
      throw error;
    }
    transaction.commit(); // Commit explicitly, or a closing page could lose the write.
    await finished(transaction);
  }

  return {
    sharedName: name,
    async read(prefix) {
      const rows = await begin('readonly');
      const range = startingWith(prefix);
      const [keys, values] = await Promise.all([result(rows.getAllKeys(range)), result(rows.getAll(range))]);
      return new Map(keys.map((key, i) => [key as string, restoreBlobs(values[i])]));
    },
    keys: async (prefix) => (await result((await begin('readonly')).getAllKeys(startingWith(prefix)))) as string[],
    async write(changes) {
      for (const [key] of changes) latestWrites.set(key, changes);
      const isLatest = ([key]: Changes[number]) => latestWrites.get(key) === changes;
      try {
        await commit(changes);
      } catch (error) {
        const copies = await Promise.all(changes.map(async ([key, value]) => [key, await copyBlobs(value)] as const));
        if (copies.every(([, copy], i) => copy === changes[i]![1])) throw error;
        await commit(copies.filter(isLatest)); // A row may have changed again during the copying.
      } finally {
        for (const [key] of changes.filter(isLatest)) latestWrites.delete(key);
      }
    },
    close,
    async destroy() {
      if (!(await available)) return; // The browser blocks storage.
      // A suspended tab blocks the deletion until it resumes or closes, so the rows go first.
      await begin('readwrite')
        .then((rows) => finished(rows.clear().transaction!))
        .catch(() => {}); // Another tab has closed the connection to delete the database.
      await close();
      const request = indexedDB.deleteDatabase(name);
      await Promise.race([result(request), new Promise((resolve) => (request.onblocked = resolve))]);
    },
  };
}

async function open(name: string) {
  const request = indexedDB.open(name, 1);
  request.onupgradeneeded = () => request.result.createObjectStore('rows');
  const database = await result(request);
  database.onversionchange = () => database.close(); // Lets another tab delete the database.
  return database;
}

const startingWith = (prefix: string) => IDBKeyRange.bound(prefix, `${prefix}\uffff`);

const result = <T>(request: IDBRequest<T>) =>
  new Promise<T>((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

const finished = (transaction: IDBTransaction) =>
  new Promise((resolve, reject) => {
    transaction.oncomplete = resolve;
    transaction.onerror = ({ target }) => reject((target as IDBRequest).error); // WebKit commits despite a failed put.
    transaction.onabort = () => reject(transaction.error); // A full disk fails the commit, not the puts.
  });
