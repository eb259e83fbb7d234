// The attachments on this device, as the age files that their senders uploaded. Their keys are in the engine's other
// database. Tabs may read this one directly, but only the engine writes to it.

import type { Bytes } from './crypto.ts';
import { EngineError } from './errors.ts';
import { done, finished, isQuotaError } from './idb.ts';

/** Files are stored in chunks, so that a range can be read alone. WebKit's private windows cannot store a Blob. */
export const chunkBytes = 2 ** 20;

/** reserveBytes is the space that is set aside for messages and keys, and released when the storage is full. */
const reserveBytes = 4 * chunkBytes;

/** maxRandomBytes is the limit of crypto.getRandomValues. */
const maxRandomBytes = 65_536;

export interface StoredAttachment {
  ref: string;
  /** The size of the ciphertext. */
  bytes: number;
}

const chunksOf = (ref: string, first = 0, last = Infinity) => IDBKeyRange.bound([ref, first], [ref, last]);

/** incompressible returns random bytes, because browsers compress what they store. */
function incompressible(length: number): Bytes {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at += maxRandomBytes) crypto.getRandomValues(bytes.subarray(at, at + maxRandomBytes));
  return bytes;
}

/** AttachmentStore holds files by ref. A file is invisible until it is complete. Writes fail with `storage_full`. */
export class AttachmentStore {
  readonly name: string;
  #db?: Promise<IDBDatabase>;

  /** `engineName` is the name of the engine's database. This one opens on first use. */
  constructor(engineName: string) {
    this.name = `${engineName}/files`;
  }

  async has(ref: string): Promise<boolean> {
    return (await this.size(ref)) !== undefined;
  }

  async size(ref: string): Promise<number | undefined> {
    const file: StoredAttachment | undefined = await done((await this.#read('files')).get(ref));
    return file?.bytes;
  }

  /** list returns all complete files, ordered by ref. */
  async list(): Promise<StoredAttachment[]> {
    return done((await this.#read('files')).getAll());
  }

  /** read returns a file's bytes from `start` up to `end`, or undefined if the file is not stored. */
  async read(ref: string, start = 0, end = Infinity): Promise<Bytes | undefined> {
    const size = await this.size(ref);
    return size === undefined ? undefined : this.readPartial(ref, start, Math.min(end, size));
  }

  /** readPartial is like read, but also reads an incomplete file. It returns undefined if a byte is missing. */
  async readPartial(ref: string, start: number, end: number): Promise<Bytes | undefined> {
    const bytes = new Uint8Array(Math.max(0, end - start));
    if (!bytes.length) return bytes;
    const first = Math.floor(start / chunkBytes);
    const range = chunksOf(ref, first, Math.floor((end - 1) / chunkBytes));
    const chunks: ArrayBuffer[] = await done((await this.#read('chunks')).getAll(range));
    let filled = 0;
    for (const [i, chunk] of chunks.entries()) {
      const offset = (first + i) * chunkBytes;
      const part = new Uint8Array(chunk).subarray(Math.max(0, start - offset), end - offset);
      bytes.set(part, filled);
      filled += part.length;
    }
    return filled === bytes.length ? bytes : undefined;
  }

  /** write stores a whole file in one transaction. */
  async write(ref: string, data: Uint8Array): Promise<void> {
    await this.writePartial(ref, 0, data, true);
  }

  /**
   * writePartial stores bytes at an offset, which must be a multiple of chunkBytes. `isLast` completes the file. A
   * complete file is never changed.
   */
  async writePartial(ref: string, offset: number, data: Uint8Array, isLast = false): Promise<void> {
    const hasReserve = await done((await this.#read('reserve')).count());
    try {
      const put = (tx: IDBTransaction) => {
        if (!hasReserve) tx.objectStore('reserve').put(incompressible(reserveBytes).buffer, 0);
        for (let at = 0; at < data.length; at += chunkBytes) {
          const chunk = new Uint8Array(data.subarray(at, at + chunkBytes));
          tx.objectStore('chunks').put(chunk.buffer, [ref, (offset + at) / chunkBytes]);
        }
        if (isLast) tx.objectStore('files').put({ ref, bytes: offset + data.length } satisfies StoredAttachment);
      };
      await this.#write((tx) => {
        const complete = tx.objectStore('files').count(ref);
        complete.onsuccess = () => complete.result || put(tx);
      });
    } catch (error) {
      if (!isQuotaError(error)) throw error;
      await this.releaseReserve();
      throw new EngineError('too_large', 'storage_full');
    }
  }

  /** partialSize returns the offset at which the download of an incomplete file continues. */
  async partialSize(ref: string): Promise<number> {
    return chunkBytes * (await done((await this.#read('chunks')).count(chunksOf(ref))));
  }

  /** delete deletes complete or incomplete files. */
  delete(...refs: string[]): Promise<void> {
    return this.#write((tx) => {
      for (const ref of refs) {
        tx.objectStore('files').delete(ref);
        tx.objectStore('chunks').delete(chunksOf(ref));
      }
    });
  }

  /** deletePartial deletes a file unless it is complete. */
  deletePartial(ref: string): Promise<void> {
    return this.#write((tx) => {
      const complete = tx.objectStore('files').count(ref);
      complete.onsuccess = () => complete.result || tx.objectStore('chunks').delete(chunksOf(ref));
    });
  }

  /** releaseReserve makes room for messages. No file can be written until there is room for the reserve again. */
  releaseReserve(): Promise<void> {
    return this.#write((tx) => tx.objectStore('reserve').delete(0));
  }

  async #read(table: string): Promise<IDBObjectStore> {
    return (await this.#open()).transaction(table).objectStore(table);
  }

  async #write(change: (tx: IDBTransaction) => void): Promise<void> {
    const db = await this.#open();
    const tx = db.transaction(['files', 'chunks', 'reserve'], 'readwrite', { durability: 'strict' });
    change(tx);
    await finished(tx);
  }

  #open(): Promise<IDBDatabase> {
    this.#db ??= this.#connect().catch((error) => {
      this.#db = undefined;
      throw error;
    });
    return this.#db;
  }

  async #connect(): Promise<IDBDatabase> {
    const request = indexedDB.open(this.name, 1);
    request.onupgradeneeded = () => {
      request.result.createObjectStore('files', { keyPath: 'ref' });
      request.result.createObjectStore('chunks');
      request.result.createObjectStore('reserve');
    };
    const db = await done(request);
    db.onclose = db.onversionchange = () => {
      db.close();
      this.#db = undefined;
    };
    return db;
  }
}
