// The list of the user's vault items, and access to their encrypted data.

import { call } from '../api/socket.ts';
import type { VaultEntry } from '../api/types.gen.ts';
import { enqueue, outbox, type OutboxItem } from '../store/outbox.ts';
import { userResource } from '../store/resource.ts';
import { deviceState, engine } from './state.ts';

/** vault lists the items without their data. It is undefined until loaded. */
export const vault = userResource<readonly VaultEntry[] | undefined>({
  key: 'vault',
  first: undefined,
  events: ['VaultChanged', 'KeysChanged'],
  ask: async (call) => (await call('Vault.List', {})).items ?? [],
  after: (items, { method, request }) =>
    method === 'Vault.Delete' ? items?.filter(({ name }) => name !== request.name) : items,
});

export const vaultItem = (name: string) => vault.value?.find((item) => item.name === name);

/** pendingPuts returns the outbox items that will store an item whose name starts with `prefix`. */
export const pendingPuts = (prefix: string) =>
  outbox.value.filter(
    (s): s is OutboxItem<'Vault.Put'> =>
      s.method === 'Vault.Put' && Boolean((s as OutboxItem<'Vault.Put'>).request.name?.startsWith(prefix)),
  );

/** sealItem returns an item's `data`. It includes the name, so that the server cannot swap two items. */
export async function sealItem(name: string, value: object): Promise<string> {
  const sealed = await engine.seal(new TextEncoder().encode(JSON.stringify({ ...value, item: name })));
  return btoa(String.fromCharCode(...sealed));
}

/** readItem fetches and decrypts an item. It throws unless one of the user's devices wrote it. */
export async function readItem<T>(name: string): Promise<VaultEntry & { value: T }> {
  const entry = await call('Vault.Get', { name });
  const opened = await engine.unseal(Uint8Array.from(atob(entry.data ?? ''), (c) => c.charCodeAt(0)));
  const value = JSON.parse(new TextDecoder().decode(opened));
  if (value.item !== name) throw new Error('');
  return { ...entry, value };
}

/** putItem creates or replaces an item that has no file. */
export async function putItem(name: string, value: object) {
  await enqueue('Vault.Put', { name, version: vaultItem(name)?.version, data: await sealItem(name, value) });
}

/** The item that records that the user has saved the recovery key. An identity reset deletes it with the key. */
const keySaved = 'recovery-key-saved';

export const isKeyUnsaved = () => deviceState.value === 'ready' && Boolean(vault.value) && !vaultItem(keySaved);

export async function markKeySaved() {
  if (!vaultItem(keySaved)) await putItem(keySaved, {});
}
