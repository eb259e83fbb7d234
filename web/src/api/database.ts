// Opens the signed-in user's IndexedDB database. The SDK keeps the cache and the outbox in it, and the app its own rows.

import { indexedDbStorage, type IndexedDbStorage, type Owner, type Storage } from '@kith/sdk';

let name = '';
let database: IndexedDbStorage | undefined;

/** storageKey returns the name of the current user's database. */
export const storageKey = (): string => name;

/** beforeErase holds functions that delete the user's data outside the database. A sign-out calls them. */
export const beforeErase = new Set<() => Promise<void>>();

/** openDatabase opens or creates a user's database. */
export function openDatabase({ tenant, user }: Owner): Storage {
  name = `kith/${tenant}/${user}`;
  const storage = indexedDbStorage(name);
  database = storage;
  const migrated = migrateCache(storage).catch(() => {}); // The server has everything that the cache holds.
  return {
    ...storage,
    read: (prefix) => (prefix.startsWith('cache:') ? migrated.then(() => storage.read(prefix)) : storage.read(prefix)),
  };
}

/** deleteDatabase deletes the current user's database. */
export const deleteDatabase = async (): Promise<void> => database?.destroy();

/** migrateCache moves a cache that has unprefixed keys into the SDK's rows of version 1. */
async function migrateCache(storage: Storage): Promise<void> {
  const prefixes = ['token', 'paging', 'epoch', 'dialogs', 'people', 'log:'];
  const found = await Promise.all(prefixes.map((prefix) => storage.read(prefix)));
  const rows = found.flatMap((some) => [...some]).filter(([key]) => prefixes.includes(key.replace(/:-?\d+$/, ':')));
  if (!rows.length) return;
  // A tab that still runs the earlier build writes only its changes, which are no complete cache.
  const isMigrated = (await storage.read('cache:token')).size > 0;
  const isComplete = ['token', 'dialogs'].every((required) => rows.some(([key]) => key === required));
  const moved = isComplete && !isMigrated ? rows.map(([key, value]) => [`cache:${key}`, [1, value]] as const) : [];
  await storage.write([...moved, ...rows.map(([key]) => [key, undefined] as const)]);
}
