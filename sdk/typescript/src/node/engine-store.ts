// A user's store for the native engine: a file storage, and a directory of files.

import { mkdir, open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { KithError } from '../errors.ts';
import { requireIntact, storeInUse, type FileDirectory, type Store } from '../native/runtime.ts';
import { fileStorage, readFileStorage } from './file-storage.ts';
import { syncDirectory } from './sync-file.ts';

/** The errors of lockDirectory for a directory that is locked. */
const lockedCodes = ['EADDRINUSE', 'EAGAIN'];

export async function openStore(directory: string, readOnly: boolean): Promise<Store> {
  const storage = await (readOnly ? readFileStorage : fileStorage)(directory).catch((error: KithError) => {
    throw lockedCodes.includes((error.cause as NodeJS.ErrnoException).code ?? '') ? storeInUse(error.cause) : error;
  });
  const rows = await requireIntact(storage);
  return { rows, files: openFiles(directory), close: async () => rows.close?.() };
}

export function openFiles(store: string): FileDirectory {
  const directory = join(store, 'files');

  function pathOf(name: string) {
    if (!/^[a-z0-9-]+$/.test(name)) throw new KithError('invalid', `invalid file name ${name}`);
    return join(directory, name);
  }

  async function size(name: string) {
    return (await stat(pathOf(name), { throwIfNoEntry: false }))?.size ?? 0;
  }

  return {
    size,
    async read(name, offset, length) {
      const file = await open(pathOf(name));
      const { buffer, bytesRead } = await file
        .read(Buffer.alloc(length), 0, length, offset)
        .finally(() => file.close());
      return buffer.toString('base64', 0, bytesRead);
    },
    async append(name, data) {
      const isNew = !(await size(name));
      if (isNew) await mkdir(directory, { recursive: true, mode: 0o700 });
      const file = await open(pathOf(name), 'a', 0o600);
      try {
        await file.appendFile(data, 'base64');
        await file.datasync();
      } finally {
        await file.close();
      }
      if (isNew) await syncDirectory(directory);
    },
    delete: async (name) => rm(pathOf(name), { force: true }),
  };
}
