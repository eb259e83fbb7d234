// Gives a newly linked device the history of encrypted chats, from the backup and from another device's transfer.

import { backupItem, transferItem, transferRequestItem, type Transfer } from '@kith/sdk/encryption/vault';
import { computed, effect, signal } from '@preact/signals';
import { call, connected } from '../../api/socket.ts';
import { deviceState } from '../../store/encryption.ts';
import { lastError } from '../../store/outbox.ts';
import { load, save } from '../../store/persist.ts';
import { restoreBackup } from './backup.ts';
import { strings } from './strings.ts';
import { mergeTransfer, prepareTransfer, putItem, readItem, vault, vaultItem } from './vault.ts';

/** Awaited is a local row that exists from the start of linking until a transfer has been imported. */
interface Awaited extends Transfer {
  /** Set once the device has restored the backup, if any, and has asked for a transfer. */
  requested?: boolean;
}
const awaitedRow = 'history-awaited';

/** How long other devices offer to answer a request, in seconds. */
const requestTtl = 7 * 86_400;

const lockName = 'kith-history-import';

/** Whether the request in the vault is this device's own. */
const isRequester = signal(false);

/** canTransfer reports whether another device is waiting for the history. */
export const canTransfer = () => Boolean(vaultItem(transferRequestItem)) && !isRequester.value;

/** awaitHistory makes this device import the history once it is linked. `to` names it in a transfer. */
export const awaitHistory = (to: string) => save(awaitedRow, { to } satisfies Awaited);

/** sendHistory uploads this device's history. By default, it is for the device that was linked last. */
export async function sendHistory(to?: string) {
  const target = to ?? (await readItem<Transfer>(transferRequestItem)).value.to;
  const { items = [] } = await call('Vault.List', {});
  const old = items.find(({ name }) => name === transferItem);
  const { file, request } = await prepareTransfer({ to: target }, old?.version);
  const { enqueueWithFiles } = await import('../../messaging/files/send.ts');
  await enqueueWithFiles('Vault.Put', (add) => ({ ...request, ref: add(file, file.name, 'original').ref }));
}

async function importHistory() {
  const awaited = (await load<Awaited>(awaitedRow)).get(awaitedRow);
  if (!awaited) return;
  const { to } = awaited;
  const isMine = async (name: string) => Boolean(vaultItem(name)) && (await readItem<Transfer>(name)).value.to === to;
  let added = 0;
  if (!awaited.requested) {
    isRequester.value = true;
    await putItem(transferRequestItem, { to } satisfies Transfer, requestTtl);
    if (vaultItem(backupItem)) added += await restoreBackup();
    await save(awaitedRow, { to, requested: true } satisfies Awaited);
  } else isRequester.value = await isMine(transferRequestItem);
  if (await isMine(transferItem)) {
    added += await mergeTransfer();
    await save(awaitedRow, undefined);
    await vault.mutate('Vault.Delete', { name: transferItem });
    if (isRequester.value) await vault.mutate('Vault.Delete', { name: transferRequestItem });
    isRequester.value = false;
  }
  if (added) lastError.value = strings.restored(added);
}

const canImport = computed(() => deviceState.value === 'ready' && connected.value && Boolean(vault.value));
const versions = computed(() => [transferItem, transferRequestItem].map((name) => vaultItem(name)?.version).join());

effect(() => {
  void versions.value; // A transfer can arrive long after the link.
  if (!canImport.value) return;
  navigator.locks.request(lockName, importHistory).catch(() => {
    if (connected.peek()) lastError.value = strings.historyNotRestored; // The next connection retries.
  });
});
