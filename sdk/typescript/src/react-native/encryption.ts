// End-to-end encryption in React Native. Apps get it from @kith/expo-encryption, which supplies the native module.

import { KithError } from '../errors.ts';
import { createPlugin, type NativeEncryption } from '../native/plugin.ts';
import { preview, type PreviewRequest } from '../native/preview.ts';
import {
  requireIntact,
  requireStoreKey,
  storeInUse,
  type FileDirectory,
  type Runtime,
  type Store,
} from '../native/runtime.ts';
import { sqliteStorage, type SqliteDatabase } from '../react-native.ts';
import type { Event } from '../types.ts';

export type * from '../native/types.ts';

/** EngineModule is the native module KithEncryption. A store is named by any text, and bytes are base64. */
export interface EngineModule {
  createEngine(): Promise<number>;
  exchange(engine: number, input: string): Promise<string>;
  closeEngine(engine: number): Promise<void>;
  /** createStore returns the path of a store's directory, which system backups omit. It keeps an existing one. */
  createStore(store: string): Promise<string>;
  deleteStore(store: string): Promise<void>;
  fileSize(store: string, name: string): Promise<number>;
  readFile(store: string, name: string, offset: number, size: number): Promise<string>;
  appendFile(store: string, name: string, data: string): Promise<void>;
  deleteFile(store: string, name: string): Promise<void>;
}

/** EncryptionOptions connect the plugin to the phone. */
export interface EncryptionOptions {
  module: EngineModule;
  /** The module expo-sqlite. */
  sqlite: {
    openDatabaseAsync(name: string, options: { useNewConnection: boolean }, directory: string): Promise<SqliteDatabase>;
  };
  /** Separates the stores of different servers. Never change it. */
  name: string;
  /** Returns the 32 bytes that encrypt the store. Keep them in the Keychain or the Keystore. */
  getKey(): Promise<Uint8Array>;
}

/** The stores that clients have open. An app runs its JavaScript in one process. */
const storesInUse = new Set<string>();

/**
 * createEncryption returns the plugin. With it, `KithClient.open` can fail with the reason `store_in_use`. For
 * `wrong_store_key` and `store_corrupt`, the client opens, passes the error to `onError`, and fails every call with it.
 */
export const createEncryption = (options: EncryptionOptions): NativeEncryption => createPlugin(createRuntime(options));

/**
 * previewMessage decrypts the message of a push notification. It changes no keys, so a client may have the store open.
 * It fails with the reason `preview_unavailable` if the message has a timer or cannot be decrypted.
 */
export const previewMessage = (options: EncryptionOptions, request: PreviewRequest): Promise<Event<'MessageSent'>> =>
  preview(createRuntime(options), request);

const storageError = (cause: unknown) =>
  cause instanceof KithError ? cause : new KithError('storage', `the encryption store failed: ${cause}`, { cause });

function createRuntime(options: EncryptionOptions): Runtime {
  const { module, getKey } = options;
  const storeOf = (name: string) => `${options.name}\n${name}`;
  return {
    async startEngine() {
      const engine = await module.createEngine();
      return { exchange: (input) => module.exchange(engine, input), close: () => module.closeEngine(engine) };
    },
    openStore: (name, { readOnly }) => openStore(options, storeOf(name), readOnly),
    async openFiles(name) {
      await module.createStore(storeOf(name));
      return filesOf(module, storeOf(name));
    },
    deleteStore: (name) => module.deleteStore(storeOf(name)).catch((cause) => Promise.reject(storageError(cause))),
    async storeKey() {
      const key = await getKey().catch((cause) => Promise.reject(storageError(cause)));
      requireStoreKey(key);
      return key;
    },
  };
}

const filesOf = (module: EngineModule, store: string): FileDirectory => ({
  size: (name) => module.fileSize(store, name),
  read: (name, offset, size) => module.readFile(store, name, offset, size),
  append: (name, data) => module.appendFile(store, name, data),
  delete: (name) => module.deleteFile(store, name),
});

async function openStore({ module, sqlite }: EncryptionOptions, store: string, readOnly: boolean): Promise<Store> {
  if (!readOnly && storesInUse.has(store)) throw storeInUse();
  if (!readOnly) storesInUse.add(store);
  const release = () => readOnly || storesInUse.delete(store);
  try {
    const directory = await module.createStore(store);
    const database = {
      openDatabaseAsync: (name: string) => sqlite.openDatabaseAsync(name, { useNewConnection: true }, directory),
      deleteDatabaseAsync: () => Promise.reject(new Error('the store must not be repaired')),
    };
    const rows = await requireIntact(await sqliteStorage(database, 'rows.db', { repair: false }));
    return {
      rows,
      files: filesOf(module, store),
      close: () => Promise.resolve(rows.close?.()).finally(release),
    };
  } catch (cause) {
    release();
    throw storageError(cause);
  }
}
