// Stores the files of outbox items. `file:ID` describes a file, and `chunk:ID:N.` holds its bytes in base64.
// The bytes are copied because the original may be gone after a restart. Storages hold JSON, so a file takes a third more space.

import { toBase64 } from './base64.ts';
import type { Core } from './core.ts';
import { KithError } from './errors.ts';
import type { FileSource } from './tus.ts';

/** Bytes per stored value. Only one chunk of a file is decoded at a time. */
export const chunkSize = 1 << 20;
/** A file without an outbox item is kept for this many ms, because another tab may still be storing it. */
const orphanTtl = 3_600_000;

interface FileInfo {
  size: number;
  at: number;
}

export const chunkKey = (id: string, index: number) => `chunk:${id}:${index}.`; // With the dot, no key is a prefix of another.

/** storeFile copies a file to the storage. */
export async function storeFile({ storage, now }: Core, id: string, file: FileSource): Promise<void> {
  await storage.write([[`file:${id}`, { size: file.size, at: now() } satisfies FileInfo]]);
  for (let start = 0; start < file.size; start += chunkSize)
    await storage.write([[chunkKey(id, start / chunkSize), toBase64(await readBytes(file, start))]]);
}

/** deleteFile deletes a stored file, even an incomplete one. */
export function deleteFile({ storage, onError }: Core, id: string, size: number): Promise<void> {
  const chunks = Array.from({ length: Math.ceil(size / chunkSize) }, (_, index) => chunkKey(id, index));
  return storage.write([`file:${id}`, ...chunks].map((key) => [key, undefined])).catch(onError);
}

/** deleteOrphans deletes the files that a crash left without an outbox item. */
export async function deleteOrphans(core: Core): Promise<void> {
  for (const [key, info] of await core.storage.read('file:')) {
    const id = key.slice('file:'.length);
    const { size, at } = info as FileInfo;
    if (core.now() - at > orphanTtl && !(await core.storage.read(`outbox:${id}`)).size)
      await deleteFile(core, id, size);
  }
}

/** readBytes returns up to one chunk of a file. */
export async function readBytes(file: FileSource, start: number): Promise<Uint8Array> {
  try {
    const chunk = await file.slice(start, Math.min(start + chunkSize, file.size));
    // React Native's Blob has no arrayBuffer method.
    return 'size' in chunk ? new Uint8Array(await new Response(chunk).arrayBuffer()) : chunk;
  } catch (cause) {
    throw new KithError('storage', 'cannot read the file', { cause });
  }
}
