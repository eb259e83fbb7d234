// Records the tenant of each user's store, so that a sign-out finds the store before the client has a token.

import type { KithError } from '../errors.ts';
import { storeName, type FileDirectory, type Runtime } from './runtime.ts';

const fileName = 'tenant';

/** recordName names a store that has only the record. No tenant is empty. */
const recordName = (user: string) => storeName('', user);

async function readTenant(files: FileDirectory): Promise<string> {
  const size = await files.size(fileName);
  return size ? atob(await files.read(fileName, 0, size)) : '';
}

export async function rememberTenant(runtime: Runtime, tenant: string, user: string) {
  const files = await runtime.openFiles(recordName(user));
  if ((await readTenant(files)) === tenant) return;
  await files.delete(fileName);
  await files.append(fileName, btoa(tenant)); // A tenant's name is ASCII.
}

/** eraseStore deletes a store that is not open, and its record. */
export async function eraseStore(runtime: Runtime, tenant: string, user: string) {
  await runtime.deleteStore(storeName(tenant, user));
  await runtime.deleteStore(recordName(user));
}

/** eraseLastStore deletes the store that a user opened last. It fails if that is in use. */
export async function eraseLastStore(runtime: Runtime, user: string) {
  const tenant = await readTenant(await runtime.openFiles(recordName(user)));
  try {
    await (await runtime.openStore(storeName(tenant, user), { readOnly: false })).close();
  } catch (error) {
    if ((error as KithError).reason === 'store_in_use') throw error;
  }
  await eraseStore(runtime, tenant, user);
}
