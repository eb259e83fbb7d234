import { open } from 'node:fs/promises';

async function sync(path: string, flags: string) {
  const file = await open(path, flags);
  await file.sync().finally(() => file.close());
}

/** syncFile makes a file's content durable. */
export const syncFile = (path: string) => sync(path, 'r+');

/** syncDirectory makes a directory's entries durable. Windows cannot open a directory. */
export async function syncDirectory(path: string) {
  if (process.platform !== 'win32') await sync(path, 'r');
}
