// Holds the files of `submitWithFiles` as Blobs, which IndexedDB stores without encoding them. `blobs:ID` lists an
// item's files by part, followed by their converted or encrypted copies.

import type { Core } from './core.ts';
import type { OutboxItem } from './outbox-item.ts';
import type { UserStorage } from './user-storage.ts';

export type QueuedBlobs = ReturnType<typeof createQueuedBlobs>;

export function createQueuedBlobs({ onError }: Core, storage: UserStorage) {
  /** The files that this tab has queued or converted, in case the storage is full. */
  const inMemory = new Map<string, Blob[]>();

  async function readStored(id: string): Promise<Blob[] | undefined> {
    const blobs = (await storage.read(`blobs:${id}`)).get(`blobs:${id}`) as Blob[] | undefined;
    return blobs?.[0] instanceof Blob ? blobs : undefined; // A storage of JSON loses them.
  }

  /** get returns an item's files. */
  const get = async (id: string): Promise<Blob[] | undefined> => inMemory.get(id) ?? readStored(id);

  /** put stores an item's files, or deletes them. */
  function put(id: string, blobs: Blob[] | undefined): Promise<void> {
    if (blobs) inMemory.set(id, blobs);
    else inMemory.delete(id);
    return storage.write([[`blobs:${id}`, blobs]]).catch(onError);
  }

  /** toUpload returns the bytes to upload for a part. */
  async function toUpload({ id, parts = [] }: OutboxItem, index: number): Promise<Blob | undefined> {
    const { conversions, bytes } = parts[index]!;
    const position = conversions ? parts.length + index : index;
    const local = inMemory.get(id)?.[position];
    return local?.size === bytes ? local : (await readStored(id))?.[position]; // Another tab may have converted it.
  }

  return { get, put, toUpload, release: (id: string): boolean => inMemory.delete(id) };
}
