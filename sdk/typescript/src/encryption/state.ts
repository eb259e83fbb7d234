// A tab's view of the encryption engine. It imports no cryptography.

import { signal } from '@preact/signals-core';
import type { ChatState, DeviceState, EngineApi, Trust } from './engine/api.ts';

export type State = ReturnType<typeof createState>;

export const createState = () => ({
  deviceState: signal<DeviceState>('starting'),
  /** True once this device has seen that the tenant encrypts new direct conversations. */
  encryptDirects: signal(false),
  /** The state of each encrypted conversation and secret chat, by ID. */
  chatStates: signal<ReadonlyMap<number, ChatState>>(new Map()),
  /** The status of the identities that this device has pinned, by user ID. */
  trust: signal<ReadonlyMap<string, Trust>>(new Map()),
  /** True while files or messages do not fit into the browser's storage. */
  isStorageFull: signal(false),
  /** Whether the browser has promised not to evict the storage. It is undefined until the device has a chat. */
  isStoragePersistent: signal<boolean | undefined>(undefined),
  /** The refs of the files that the device has stored last. */
  storedFiles: signal<readonly string[]>([]),
});

/**
 * isEncryptionSupported is true in a browser, on HTTPS or localhost. It is false in Node and React Native, even
 * with an IndexedDB polyfill, which could lose the keys.
 */
export const isEncryptionSupported = (): boolean =>
  Boolean(globalThis.isSecureContext && globalThis.Worker && globalThis.navigator?.locks && globalThis.indexedDB);

/** persistStorage asks the browser not to evict the history, which is the only copy. Some browsers show a prompt. */
export async function persistStorage({ isStoragePersistent }: State): Promise<boolean> {
  isStoragePersistent.value ??= await navigator.storage?.persisted?.().catch(() => false); // A prompt can stay open.
  isStoragePersistent.value = Boolean(await navigator.storage?.persist?.().catch(() => false));
  return isStoragePersistent.value;
}

/** Invoke calls a method of the engine, in whichever tab it runs. */
export type Invoke = (method: string, args: unknown[]) => Promise<unknown>;

export const engineProxy = (invoke: Invoke) =>
  new Proxy({} as EngineApi, {
    get:
      (_, method: keyof EngineApi) =>
      (...args: unknown[]) =>
        invoke(method, args),
  });

/** deleteDatabase does not wait for other tabs. The browser finishes the deletion once they close the database. */
export const deleteDatabase = (name: string) =>
  new Promise((resolve) => {
    const request = indexedDB.deleteDatabase(name);
    request.onsuccess = request.onerror = request.onblocked = resolve;
  });

/** eraseStores deletes the databases under a prefix, or only `current` if the browser cannot list them. */
export async function eraseStores(prefix: string, current: string) {
  const all = (await indexedDB.databases?.()) ?? [{ name: current }, { name: `${current}/files` }];
  await Promise.all(all.map(({ name }) => name?.startsWith(prefix) && deleteDatabase(name)));
}
