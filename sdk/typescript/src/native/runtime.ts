// What the native engine's host needs from Node.js or React Native.

import { KithError } from '../errors.ts';
import type { Storage } from '../storage.ts';

export interface Runtime {
  startEngine(): Promise<Engine>;
  /** openStore opens or creates a user's store. Unless `readOnly` is set, it fails if the store is in use. */
  openStore(name: string, options: { readOnly: boolean }): Promise<Store>;
  /** openFiles returns only the files of a store, and takes no lock. */
  openFiles(name: string): Promise<FileDirectory>;
  /** deleteStore deletes a store that is not open. */
  deleteStore(name: string): Promise<void>;
  /** storeKey returns the 32 bytes that seal the rows. Without them, the engine keeps its key in the store. */
  storeKey(): Promise<Uint8Array | undefined>;
}

/** Engine is an instance of the native engine. The host waits for each call before it makes the next. */
export interface Engine {
  /** exchange takes an Input and returns Outputs, both as JSON. */
  exchange(input: string): string | Promise<string>;
  close(): void | Promise<void>;
}

/** Store holds one user's keys, history and files. It is not a cache, so nothing may repair or reset it. */
export interface Store {
  rows: Storage;
  files: FileDirectory;
  close(): Promise<void>;
}

/** FileDirectory holds the engine's files. Their bytes are passed in base64. */
export interface FileDirectory {
  /** size returns 0 if the file does not exist. */
  size(name: string): Promise<number>;
  /** read returns fewer bytes only at the end of the file. */
  read(name: string, offset: number, size: number): Promise<string>;
  /** append creates the file if necessary, and resolves once the data is durable. */
  append(name: string, data: string): Promise<void>;
  /** delete ignores a file that does not exist. */
  delete(name: string): Promise<void>;
}

export const storeKeyLength = 32;

/** requireStoreKey rejects a key of the wrong length. An empty one would silently leave the store unprotected. */
export function requireStoreKey(key: unknown) {
  if (!(key instanceof Uint8Array) || key.length !== storeKeyLength)
    throw new KithError('invalid', `key must have ${storeKeyLength} bytes`);
}

/** storeName identifies a user's store. A runtime hashes it for the name of a directory. */
export const storeName = (tenant: string, user: string) => `${tenant}\n${user}`;

export const storeInUse = (cause?: unknown) =>
  new KithError('storage', 'another client is using the encryption store', { reason: 'store_in_use', cause });

export const storeCorrupt = (cause?: unknown) =>
  new KithError('storage', 'the encryption store is corrupt', { reason: 'store_corrupt', cause });

/** requireIntact closes a storage and fails if it has lost data. An older ratchet state would reuse keys. */
export async function requireIntact(rows: Storage): Promise<Storage> {
  let corruption: unknown;
  try {
    await rows.read('\n', (error) => (corruption = error)); // No key has this prefix.
  } catch (error) {
    corruption ??= error;
  }
  if (!corruption) return rows;
  await Promise.allSettled([rows.close?.()]);
  throw storeCorrupt(corruption);
}
