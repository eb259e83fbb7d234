// Tests the storages that run in Node. ../../test/package.test.mjs tests IndexedDB and kills.

import * as fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import loadSqlite from 'sql.js';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { KithClient } from '../client.ts';
import { KithError } from '../errors.ts';
import { sqliteStorage } from '../react-native.ts';
import { fileStorage } from './file-storage.ts';

const { Database } = await loadSqlite();
let directory, path, connection;

beforeEach(async () => {
  directory = await fs.mkdtemp(join(tmpdir(), 'kith-storage-'));
  path = join(directory, 'kith.log');
  onTestFinished(() => fs.rm(directory, { recursive: true }));
});

/** expoSqlite implements expo-sqlite's interface with SQLite for WebAssembly. */
const expoSqlite = {
  deleteDatabaseAsync: fs.rm,
  async openDatabaseAsync(name) {
    const db = (connection = new Database(await fs.readFile(name).catch(() => undefined)));
    return {
      execAsync: async (sql) => db.exec(sql),
      runAsync: async (sql, params) => db.run(sql, params),
      async getAllAsync(sql, params) {
        const [{ columns, values = [] } = {}] = db.exec(sql, params);
        return values.map((row) => Object.fromEntries(columns.map((column, i) => [column, row[i]])));
      },
      closeAsync: async () => fs.writeFile(name, db.export()),
    };
  },
};

async function failNextAppend() {
  const file = await fs.open(path);
  const append = vi.spyOn(Object.getPrototypeOf(file), 'appendFile').mockImplementationOnce(async function (bytes) {
    await this.write(bytes.subarray(0, 30));
    throw new Error('disk is full');
  });
  onTestFinished(() => append.mockRestore());
  await file.close();
}

const write = (storage, values) => storage.write(Object.entries(values));

/** readAndClose returns a storage's values, and the codes of the errors that it reports. */
async function readAndClose(storage) {
  const errors = [];
  const values = Object.fromEntries(await storage.read('', (error) => errors.push(error.code)));
  await storage.close();
  return { values, errors };
}

describe.each([
  ['file', () => fileStorage(directory), failNextAppend],
  ['SQLite', () => sqliteStorage(expoSqlite, path), () => connection.exec('PRAGMA max_page_count = 4')],
])('%s storage', (_, open, fillDisk) => {
  test('applies calls in order, and reads by literal prefix', async () => {
    const storage = await open();
    void write(storage, { a_1: 1, 'a_😀': { text: '\n\ud800' }, ab: null, A_: 0, a_2: 2 });
    void write(storage, { a_1: [], a_2: undefined });
    const want = { a_1: [], 'a_😀': { text: '\n\ud800' } };
    expect(Object.fromEntries(await storage.read('a_'))).toEqual(want);
    await storage.close();
    expect(await readAndClose(await open())).toEqual({ values: { ...want, ab: null, A_: 0 }, errors: [] });
  });

  test('applies no part of a batch that does not fit', async () => {
    const storage = await open();
    await write(storage, { a: 1 });
    await fillDisk();
    await expect(write(storage, { a: 2, b: 'x'.repeat(100_000) })).rejects.toThrow(/full/);
    await write(storage, { c: 3 });
    const beforeCompaction = await fs.readFile(path).catch(() => undefined);
    const want = { values: { a: 1, c: 3 }, errors: [] };
    expect(await readAndClose(storage)).toEqual(want);
    if (beforeCompaction) await fs.writeFile(path, beforeCompaction);
    expect(await readAndClose(await open())).toEqual(want);
  });

  test('leaves no deleted data in the file', async () => {
    const storage = await open();
    await write(storage, { a: 'secret', b: 'public' });
    await write(storage, { a: undefined });
    await storage.close();
    expect((await fs.readFile(path, 'latin1')).match(/secret|public/g)).toEqual(['public']);
  });

  test.each([
    ['a damaged page', (bytes) => bytes.fill(7, 10 * 4096, 11 * 4096), 90],
    ['a truncated file', (bytes) => bytes.subarray(0, bytes.length / 2), 0],
    ['an overwritten file', (bytes) => bytes.fill(7), 0],
  ])('recovers from %s, and reports it once', async (_, damage, minRows) => {
    let storage = await open();
    await storage.write(Array.from({ length: 100 }, (_, i) => [`key${i}`, 'x'.repeat(900)]));
    await storage.close();
    await fs.writeFile(path, damage(await fs.readFile(path)));
    storage = await open();
    await write(storage, { added: 1 });
    const { values, errors } = await readAndClose(storage);
    expect(errors).toEqual(['storage']);
    expect(Object.keys(values).length).toBeGreaterThan(minRows);
    expect(await readAndClose(await open())).toEqual({ values, errors: [] });
  });
});

test('file storage ignores a batch that a crash cut off at any byte', async () => {
  const storage = await fileStorage(directory);
  await write(storage, { a: 1 });
  const { size } = await fs.stat(path);
  await write(storage, { a: 2, b: 2 });
  const bytes = await fs.readFile(path);
  await storage.close();
  for (let end = size; end <= bytes.length; end++) {
    await fs.writeFile(path, bytes.subarray(0, end));
    const values = end < bytes.length ? { a: 1 } : { a: 2, b: 2 };
    expect(await readAndClose(await fileStorage(directory))).toEqual({ values, errors: [] });
  }
});

test('file storage compacts its file, and excludes a second client', async () => {
  const storage = await fileStorage(directory);
  for (let i = 0; i < 20; i++) await write(storage, { a: 'x'.repeat(200_000) });
  expect((await fs.stat(path)).size).toBeLessThan(2_000_000);
  await expect(fileStorage(directory)).rejects.toMatchObject({ code: 'storage' });
  await storage.close();
});

test('signing out deletes the copy of a corrupt file', async () => {
  await fs.writeFile(path, 'secret\n');
  const getToken = () => Promise.reject(new KithError('unauthorized', ''));
  const kith = await KithClient.open({
    url: 'http://kith.test',
    storage: await fileStorage(directory),
    getToken,
    onError() {},
  });
  expect(await fs.readdir(directory)).toContain('kith.log.corrupt');
  await kith.signOut();
  await kith.close();
  expect(await fs.readdir(directory)).not.toContain('kith.log.corrupt');
});
