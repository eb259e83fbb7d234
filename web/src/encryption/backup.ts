// Backs up the history of encrypted chats to the vault, about once a day while the app is open.

import { computed, effect, signal } from '@preact/signals';
import { call, connected } from '../api/socket.ts';
import { randomId } from '../api/session.ts';
import { load, save } from '../store/persist.ts';
import { serverNow } from '../store/time.ts';
import { deviceState, engine } from './state.ts';
import { pendingPuts, putItem, readItem, sealItem, vault, vaultItem } from './vault.ts';

/** The vault items. The settings have their own, so that backups stay on after a backup expires. */
export const [backupItem, settingsItem] = ['backup', 'settings/backup'];

export interface BackupSettings {
  days: number; // How long the server keeps a backup, or 0 for no limit.
}

/** The data of the item `backup`. Its file is the result of `exportHistory`. */
interface Backup {
  id: string;
}

const dayMs = 86_400_000;
/** How often an open tab checks whether a backup is due, in ms. */
const checkInterval = 3_600_000;
/** The delay of the first check, in ms, which leaves time to fetch new messages. */
const startDelay = 60_000;

/** The local row with the ID of the last backup that this device made or restored. */
const mergedRow = 'backup-merged';

const lockName = 'kith-backup';

export const backingUp = signal(false);

/** restoreBackup adds the backup's messages to this device, and returns how many were new. */
export async function restoreBackup(): Promise<number> {
  const [{ ref, value }, { fetchFile }] = await Promise.all([
    readItem<Backup>(backupItem),
    import('../files/fetch.ts'),
  ]);
  const added = await engine.importHistory(new Uint8Array(await (await fetchFile({ ref }, '')).arrayBuffer()));
  await save(mergedRow, value.id);
  return added;
}

/** backUp replaces the backup, unless it is younger than `maxAgeMs`. One tab runs it at a time. */
export const backUp = (maxAgeMs = 0) =>
  navigator.locks.request(lockName, async () => {
    const { items = [] } = await call('Vault.List', {});
    const old = items.find(({ name }) => name === backupItem);
    if (!items.some(({ name }) => name === settingsItem) || pendingPuts(backupItem).length) return;
    if (maxAgeMs && old && serverNow() - old.updated_at! < maxAgeMs) return;
    backingUp.value = true;
    await replaceBackup(old?.version).finally(() => {
      backingUp.value = false;
    });
  });

async function replaceBackup(version?: number) {
  const { days } = (await readItem<BackupSettings>(settingsItem)).value;
  // Another device's backup can have messages that this one lacks, and replacing it would lose them.
  const merged = (await load<string>(mergedRow)).get(mergedRow);
  if (version && (await readItem<Backup>(backupItem)).value.id !== merged) await restoreBackup();
  const id = randomId();
  const [history, data, { enqueueWithFiles }] = await Promise.all([
    engine.exportHistory(),
    sealItem(backupItem, { id } satisfies Backup),
    import('../files/send.ts'),
  ]);
  await enqueueWithFiles('Vault.Put', (add) => ({
    name: backupItem,
    version,
    data,
    ref: add(new Blob([history.data as Uint8Array<ArrayBuffer>]), 'backup.age', 'original').ref,
    ttl_seconds: (days * dayMs) / 1000,
  }));
  await save(mergedRow, id);
}

/** configureBackup turns backups on or changes their retention, and backs up at once. */
export async function configureBackup(settings: BackupSettings) {
  await putItem(settingsItem, settings);
  await backUp();
}

/** deleteBackup turns backups off, and deletes the backup once any upload has finished. */
export async function deleteBackup() {
  await vault.does('Vault.Delete', { name: settingsItem });
  await navigator.locks.request(lockName, () => vault.does('Vault.Delete', { name: backupItem }));
}

// A locked device has lost its history, or has not received it yet.
effect(() => {
  if (deviceState.value === 'locked') void save(mergedRow, undefined);
});

const enabled = computed(() => deviceState.value === 'ready' && connected.value && Boolean(vaultItem(settingsItem)));

effect(() => {
  if (!enabled.value) return;
  const check = () => void backUp(dayMs).catch(() => {}); // Settings shows the last backup's time, and the next check retries.
  const [first, later] = [setTimeout(check, startDelay), setInterval(check, checkInterval)];
  return () => {
    clearTimeout(first);
    clearInterval(later);
  };
});
