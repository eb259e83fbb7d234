// A storage in one append-only file. Each line is a checksum, a space and a JSON record.
//
// The first record is the number of records that the last compaction wrote after it, which reveals a truncated
// file. Every other record is one atomic batch: a list of [key, value] for writes and [key] for deletions.
//
// It avoids SQLite, so that the package needs no native module and also works in Node.js versions without node:sqlite.

import { createHash } from 'node:crypto';
import { copyFile, mkdir, open, readFile, rename, rm, writeFile, type FileHandle } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { KithError } from '../errors.ts';
import { serialQueue } from '../lock.ts';
import type { Storage } from '../storage.ts';
import { lockDirectory } from './directory-lock.ts';
import { syncDirectory, syncFile } from './sync-file.ts';

/** The file is compacted when it exceeds twice the live data by this many bytes. */
const compactionSlack = 1 << 20;
const checksumLength = 16;

type Change = readonly [key: string, json: string | undefined];

/**
 * fileStorage opens a storage for Node in `directory`, which it creates if necessary. Writes are synced to disk,
 * and all data is also held in memory. It fails with `storage` if the directory is inaccessible or in use.
 */
export async function fileStorage(directory: string): Promise<Storage> {
  const log = new Log(resolve(directory));
  let unlock: (() => Promise<unknown>) | undefined;
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 });
    unlock = await lockDirectory(directory);
    await log.load();
  } catch (cause) {
    await unlock?.();
    throw new KithError('storage', `${directory} is inaccessible, or in use by another client`, { cause });
  }
  const queue = serialQueue();
  let closed: Promise<void> | undefined;
  const run = <T>(task: () => Promise<T>) =>
    closed ? Promise.reject(new KithError('storage', 'the storage is closed')) : queue(task);
  return {
    read: (prefix, onError) => run(async () => log.read(prefix, onError)),
    async write(changes) {
      const encoded = changes.map(([key, value]): Change => [key, JSON.stringify(value)]);
      await run(() => log.append(encoded));
    },
    purge: () => run(() => log.purge()),
    close: () => (closed ??= queue(() => log.close().finally(unlock))),
  };
}

/**
 * readFileStorage returns a read-only snapshot of a storage, which another process may have open. It reports
 * corruption like `fileStorage`.
 */
export async function readFileStorage(directory: string): Promise<Storage> {
  const log = new Log(resolve(directory));
  await log.load({ copyIfCorrupt: false }).catch((cause) => {
    throw new KithError('storage', `${directory} is inaccessible`, { cause });
  });
  return {
    read: async (prefix, onError) => log.read(prefix, onError),
    write: () => Promise.reject(new KithError('storage', 'the storage is read-only')),
  };
}

class Log {
  readonly #directory: string;
  readonly #path: string;
  readonly #rows = new Map<string, string>();
  /** Open for appending. If it is undefined, the file may end in a partial record, and must be rewritten first. */
  #file?: FileHandle;
  #fileSize = 0;
  #liveSize = 0;
  #unreported?: KithError;

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, 'kith.log');
  }

  async load({ copyIfCorrupt = true } = {}) {
    const bytes = await readFile(this.#path).catch((error) => {
      if (error.code !== 'ENOENT') throw error;
    });
    if (!bytes) return;
    const [count, ...batches] = parseRecords(bytes);
    for (const batch of batches.filter(Array.isArray))
      for (const [key, value] of batch) this.#apply([key, JSON.stringify(value)]);
    if (typeof count === 'number' && count <= batches.length && batches.every(Array.isArray)) return;
    const cause = copyIfCorrupt && (await copyFile(this.#path, `${this.#path}.corrupt`).catch((error) => error));
    this.#unreported = new KithError('storage', `${this.#path} was corrupt, so some data may be lost`, { cause });
  }

  read(prefix: string, onError?: (error: unknown) => void) {
    if (onError && this.#unreported) {
      onError(this.#unreported);
      this.#unreported = undefined;
    }
    const found = new Map<string, unknown>();
    for (const [key, json] of this.#rows) if (key.startsWith(prefix)) found.set(key, JSON.parse(json));
    return found;
  }

  async append(changes: Change[]) {
    if (!this.#file || this.#fileSize > 2 * this.#liveSize + compactionSlack) await this.#compact();
    const file = this.#file!;
    const line = Buffer.from(formatBatch(changes));
    try {
      await file.appendFile(line);
      await file.datasync();
    } catch (error) {
      await file.truncate(this.#fileSize).catch(() => this.#closeFile());
      throw error;
    }
    this.#fileSize += line.length;
    for (const change of changes) this.#apply(change);
  }

  async purge() {
    await rm(`${this.#path}.corrupt`, { force: true });
    await this.#compact();
  }

  /** close compacts the file, so that it holds no deleted data. */
  async close() {
    if (this.#file) await this.#compact().catch(() => {}); // The old file is still complete.
    await this.#closeFile();
  }

  #apply([key, json]: Change) {
    const size = (value?: string) => (value ? checksumLength + key.length + Buffer.byteLength(value) : 0);
    this.#liveSize += size(json) - size(this.#rows.get(key));
    if (json === undefined) this.#rows.delete(key);
    else this.#rows.set(key, json);
  }

  /** compact replaces the file. It writes one record per key, so that a corrupt record loses only one key. */
  async #compact() {
    const temporary = `${this.#path}.tmp`;
    const lines = [formatRecord(String(this.#rows.size)), ...[...this.#rows].map((row) => formatBatch([row]))];
    const bytes = Buffer.concat(lines.map((line) => Buffer.from(line)));
    try {
      await writeFile(temporary, bytes, { mode: 0o600 });
      await syncFile(temporary);
    } catch (error) {
      await rm(temporary, { force: true });
      throw error;
    }
    await this.#closeFile();
    await rename(temporary, this.#path);
    await syncDirectory(this.#directory);
    this.#file = await open(this.#path, 'a');
    this.#fileSize = bytes.length;
  }

  async #closeFile() {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }
}

const checksum = (json: string) => createHash('sha256').update(json).digest('hex').slice(0, checksumLength);

const formatRecord = (json: string) => `${checksum(json)} ${json}\n`;

const formatBatch = (changes: Change[]) =>
  formatRecord(`[${changes.map(([key, json]) => `[${JSON.stringify(key)}${json ? `,${json}` : ''}]`)}]`);

/** parseRecords yields undefined for a corrupt record. It skips an unfinished last line, which a crash can leave. */
function* parseRecords(bytes: Buffer): Generator<unknown> {
  for (let start = 0, end = 0; (end = bytes.indexOf('\n', start)) >= 0; start = end + 1) {
    const line = bytes.toString('utf8', start, end);
    const json = line.slice(checksumLength + 1);
    yield line.startsWith(checksum(json)) ? JSON.parse(json) : undefined;
  }
}
