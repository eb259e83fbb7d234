// Persists client state in IndexedDB for offline use. If storage is unavailable, state lasts only until
// the page closes.

import { effect } from '@preact/signals';

type Database = IDBDatabase | undefined;
let begun: (opened: Promise<Database>) => void;
let db = new Promise<Database>((resolve) => {
  begun = resolve;
}); // Reads and writes wait until a user signs in.
let name = '';
const memory = new Map<string, unknown>(); // Fallback for rows that could not be persisted.

/** storageKey returns the name of the current user's database. */
export const storageKey = () => name;

/** openDatabase opens or creates a user's local database. */
export function openDatabase(tenant: string, user: string) {
  name = `kith/${tenant}/${user}`;
  memory.clear();
  const next = new Promise<Database>((resolve) => {
    try {
      const request = indexedDB.open(name, 1);
      request.onupgradeneeded = () => request.result.createObjectStore('rows');
      request.onsuccess = () => {
        request.result.onversionchange = () => {
          request.result.close();
        }; // Close, so that another tab can delete the database.
        resolve(request.result);
      };
      request.onerror = () => resolve(undefined);
    } catch {
      resolve(undefined);
    }
  });
  begun(next);
  db = next;
}

const from = (beginning: string) => IDBKeyRange.bound(beginning, `${beginning}\uffff`);

/** load returns all rows whose keys have the given prefix. */
export async function load<T>(beginning: string): Promise<Map<string, T>> {
  const rows = await run('readonly', (store) => {
    const range = from(beginning);
    return Promise.all([done(store.getAllKeys(range)), done(store.getAll(range))]);
  });
  if (!rows) return new Map([...memory].filter(([key]) => key.startsWith(beginning)) as [string, T][]);
  const [keys, values] = rows;
  return new Map(keys.map((key, i) => [String(key), values[i] as T]));
}

/** save writes a row, or deletes it if `value` is undefined. */
export async function save(key: string, value: unknown): Promise<void> {
  const there = await run('readwrite', async (store) => {
    await (value === undefined ? done(store.delete(key)) : done(store.put(value, key)));
    return true;
  });
  if (!there && value !== undefined) memory.set(key, value);
  else memory.delete(key);
}

/**
 * savedPlaces stores the user's places for nearby/locate.ts. It uses localStorage, so that every tab can
 * read it synchronously.
 */
export const savedPlaces = {
  unstored: undefined as string | undefined,
  get(): string | undefined {
    try {
      return this.unstored ?? localStorage.getItem(`${name}/places`) ?? undefined;
    } catch {
      return undefined;
    }
  },
  put(text: string | undefined) {
    this.unstored = undefined;
    try {
      if (text) localStorage.setItem(`${name}/places`, text);
      else localStorage.removeItem(`${name}/places`);
    } catch {
      this.unstored = text;
    }
  },
};

/** beforeErase holds functions that delete the user's other databases. */
export const beforeErase = new Set<() => Promise<void>>();

/** erase deletes all of the current user's data on this device. */
export async function erase() {
  savedPlaces.put(undefined);
  await Promise.all([...beforeErase].map((erase) => erase()));
  return eraseCache();
}

/** eraseCache deletes the database but keeps the saved places, which cannot be restored from the server. */
export async function eraseCache(): Promise<void> {
  memory.clear();
  (await db)?.close();
  db = Promise.resolve(undefined);
  try {
    await done(indexedDB.deleteDatabase(name));
  } catch {
    /* Storage is blocked, so there is nothing to delete. */
  }
}

const followed = new Map<string, () => unknown>();
const changed = new Set<string>();
let timer = 0;

/** autosave persists the result of `read` whenever its signals change. Writes are batched once per second. */
export function autosave(key: string, read: () => unknown) {
  followed.set(key, read);
  let first = true;
  effect(() => {
    read();
    if (!first) note(key);
    first = false;
  });
}

function note(key: string) {
  changed.add(key);
  timer ||= self.setTimeout(write, 1000);
}

/**
 * write saves all changes in one transaction, so that the stored sync token is never ahead of the stored
 * logs.
 */
function write() {
  clearTimeout(timer);
  timer = 0;
  if (!writer || !changed.size) return;
  const rows = [...changed].map((key) => [key, followed.get(key)!()] as const);
  changed.clear();
  void run('readwrite', (store) => Promise.all(rows.map(([key, value]) => done(store.put(value, key)))));
}

/** True if this tab is the elected writer of autosaved state. */
let writer = false;

/** electWriter uses a Web Lock to make one tab the writer. Another tab takes over when the writer closes. */
export function electWriter() {
  addEventListener('pagehide', write);
  const serve = async () => {
    writer = true;
    for (const key of followed.keys()) note(key);
    await retired;
    writer = false;
    await run('readwrite', (store) =>
      Promise.all([...followed.keys(), from('log:'), from('mine:')].map((key) => done(store.delete(key)))),
    );
  };
  void (navigator.locks?.request(name, serve) ?? serve()); // Web Locks require HTTPS or localhost.
}

/**
 * retireWriter makes this tab stop persisting and delete the cached server data. If another tab takes
 * over, it rewrites the cache from its own state.
 */
export let retireWriter: () => void;
const retired = new Promise<void>((resolve) => {
  retireWriter = resolve;
});

const done = <T>(request: IDBRequest<T>) =>
  new Promise<T>((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

async function run<T>(mode: IDBTransactionMode, work: (rows: IDBObjectStore) => Promise<T>): Promise<T | undefined> {
  const open = await db;
  if (!open) return undefined;
  try {
    const transaction = open.transaction('rows', mode);
    const result = work(transaction.objectStore('rows'));
    transaction.commit(); // Commit explicitly, or a closing page could lose the write.
    return await result;
  } catch {
    return undefined; // Storage is full or was evicted; callers fall back to memory.
  }
}
