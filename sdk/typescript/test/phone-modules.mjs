// Stands in for a phone's native modules: the real engine as WebAssembly, real files, and Node's SQLite.

import { createHash } from 'node:crypto';
import { appendFile, mkdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';

/** engineModule returns the module KithEncryption. `sdk` is the directory of the installed package. */
export async function engineModule(sdk, root) {
  const { startWasmEngine } = await import(join(sdk, 'dist/node/wasm-engine.js'));
  const engines = [];
  const pathOf = (store, name = '') => join(root, createHash('sha256').update(store).digest('hex'), name);
  const fileOf = (store, name) => pathOf(store, `files/${name}`);
  return {
    createEngine: async () => engines.push(await startWasmEngine()),
    exchange: async (engine, input) => engines[engine - 1].exchange(input),
    closeEngine: async (engine) => engines[engine - 1].close(),
    async createStore(store) {
      await mkdir(pathOf(store, 'files'), { recursive: true });
      return pathOf(store);
    },
    deleteStore: (store) => rm(pathOf(store), { recursive: true, force: true }),
    fileSize: async (store, name) => (await stat(fileOf(store, name), { throwIfNoEntry: false }))?.size ?? 0,
    readFile: async (store, name, offset, size) =>
      (await readFile(fileOf(store, name))).toString('base64', offset, offset + size),
    appendFile: (store, name, data) => appendFile(fileOf(store, name), data, 'base64'),
    deleteFile: (store, name) => rm(fileOf(store, name), { force: true }),
  };
}

/** sqlite is the part of expo-sqlite that the SDK uses. */
export const sqlite = {
  async openDatabaseAsync(name, _options, directory) {
    const database = new DatabaseSync(join(directory, name));
    return {
      execAsync: async (sql) => database.exec(sql),
      runAsync: async (sql, params) => database.prepare(sql).run(...params),
      getAllAsync: async (sql, params) => database.prepare(sql).all(...params),
      closeAsync: async () => database.close(),
    };
  },
};
