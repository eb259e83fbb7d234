// What a device remembers between two visits, in IndexedDB: everything that was read stays
// readable without a network. A browser without storage forgets it with the page.

import { effect } from '@preact/signals';

type Database = IDBDatabase | undefined;
let begun: (opened: Promise<Database>) => void;
let db = new Promise<Database>((resolve) => {
  begun = resolve;
}); // Until somebody is signed in, whoever asks waits.
let name = '';
const memory = new Map<string, unknown>(); // What could not be stored.

/** storageKey names what this person has on the device. */
export const storageKey = () => name;

/** openDatabase opens what one person has on this device. */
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
        }; // Another tab erases it.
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

/** load returns all rows whose key begins so, by key. */
export async function load<T>(beginning: string): Promise<Map<string, T>> {
  const rows = await run('readonly', (store) => {
    const range = from(beginning);
    return Promise.all([done(store.getAllKeys(range)), done(store.getAll(range))]);
  });
  if (!rows) return new Map([...memory].filter(([key]) => key.startsWith(beginning)) as [string, T][]);
  const [keys, values] = rows;
  return new Map(keys.map((key, i) => [String(key), values[i] as T]));
}

/** save writes a row; undefined deletes it. */
export async function save(key: string, value: unknown): Promise<void> {
  const there = await run('readwrite', async (store) => {
    await (value === undefined ? done(store.delete(key)) : done(store.put(value, key)));
    return true;
  });
  if (!there && value !== undefined) memory.set(key, value);
  else memory.delete(key);
}

/** savedPlaces are where the person has stayed (nearby/locate.ts). They are in local storage, which all tabs read without waiting. */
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

/** erase forgets everything of this person. */
export function erase() {
  savedPlaces.put(undefined);
  return eraseCache();
}

/** eraseCache leaves their places, which no server could give back. */
export async function eraseCache(): Promise<void> {
  memory.clear();
  (await db)?.close();
  db = Promise.resolve(undefined);
  try {
    await done(indexedDB.deleteDatabase(name));
  } catch {
    /* There was no storage. */
  }
}

const followed = new Map<string, () => unknown>();
const changed = new Set<string>();
let timer = 0;

/** autosave saves what read returns whenever it changes. What changes together is saved together. */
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

/** write saves everything that has changed in one transaction: a token never says more than the logs beside it. */
function write() {
  clearTimeout(timer);
  timer = 0;
  if (!writer || !changed.size) return;
  const rows = [...changed].map((key) => [key, followed.get(key)!()] as const);
  changed.clear();
  void run('readwrite', (store) => Promise.all(rows.map(([key, value]) => done(store.put(value, key)))));
}

/** writer says whether this tab writes what all tabs of a person see alike. */
let writer = false;

/** electWriter makes one tab the writer: the first, then the next when that one is closed. */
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
  void (navigator.locks?.request(name, serve) ?? serve()); // Browsers have locks only on pages with TLS and on loopback.
}

/** retireWriter makes this tab delete, instead of write, what came from the server. The next writer brings all that it has. */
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
    transaction.commit(); // Without this a page that is being closed would lose it.
    return await result;
  } catch {
    return undefined; // The disk is full, or the browser has taken it away: memory is left.
  }
}
