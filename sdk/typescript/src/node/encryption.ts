// End-to-end encryption in Node.js. See ENCRYPTION.md.

import { createHash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { KithError } from '../errors.ts';
import { createPlugin, type NativeEncryption } from '../native/plugin.ts';
import { preview, type PreviewRequest } from '../native/preview.ts';
import { requireStoreKey, type Runtime } from '../native/runtime.ts';
import type { Event } from '../types.ts';
import { openFiles, openStore } from './engine-store.ts';
import { startWasmEngine } from './wasm-engine.ts';

export type * from '../native/types.ts';

/** EncryptionOptions say where the keys and the history are stored. */
export interface EncryptionOptions {
  /** Holds a subdirectory for each user. Use one per server, and never restore it from a backup. */
  directory: string;
  /** 32 bytes that encrypt the store. Without them, anyone who can read the directory can read the history. */
  key?: Uint8Array;
}

/**
 * createEncryption returns the plugin. With it, `KithClient.open` can fail with the reason `store_in_use`. For
 * `wrong_store_key` and `store_corrupt`, the client opens, passes the error to `onError`, and fails every call with it.
 */
export const createEncryption = (options: EncryptionOptions): NativeEncryption => createPlugin(createRuntime(options));

/**
 * previewMessage decrypts the message of a push notification. It writes nothing, so another process may have the store
 * open. It fails with the reason `preview_unavailable` if the message has a timer or cannot be decrypted.
 */
export async function previewMessage(options: EncryptionOptions & PreviewRequest): Promise<Event<'MessageSent'>> {
  return preview(createRuntime(options), options);
}

function createRuntime({ directory, key }: EncryptionOptions): Runtime {
  if (!directory) throw new KithError('invalid', 'directory is required');
  if (key !== undefined) requireStoreKey(key);
  const root = resolve(directory);
  const pathOf = (name: string) => join(root, createHash('sha256').update(name).digest('hex'));
  return {
    startEngine: startWasmEngine,
    openStore: (name, { readOnly }) => openStore(pathOf(name), readOnly),
    openFiles: async (name) => openFiles(pathOf(name)),
    deleteStore: (name) => rm(pathOf(name), { recursive: true, force: true }),
    storeKey: async () => key,
  };
}
