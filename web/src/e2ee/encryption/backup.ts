// Backs up the history of encrypted chats to the vault, about once a day while the app is open.

import { backupItem, settingsItem, type BackupSettings } from '@kith/sdk/encryption/vault';
import { computed, effect, signal } from '@preact/signals';
import { call, connected } from '../../api/socket.ts';
import { load, save } from '../../store/persist.ts';
import { serverNow } from '../../store/time.ts';
import { deviceState } from '../../store/encryption.ts';
import { mergeBackup, pendingPuts, prepareBackup, putItem, readItem, vault, vaultItem } from './vault.ts';

const dayMs = 86_400_000;
/** How often an open tab checks whether a backup is due, in ms. */
const checkInterval = 3_600_000;
/** The delay of the first check, in ms, which leaves time to fetch new messages. */
const startDelay = 60_000;

/** How long the server keeps a backup, unless the user chooses otherwise. */
export const defaultBackupDays = 90;

/** The local row with the ID of the last backup that this device made or restored. */
const mergedRow = 'backup-merged';

const lockName = 'kith-backup';

export const backingUp = signal(false);

/** restoreBackup adds the backup's messages to this device, and returns how many were new. */
export async function restoreBackup(): Promise<number> {
  const { id, added } = await mergeBackup();
  await save(mergedRow, id);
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
  const settings = (await readItem<BackupSettings>(settingsItem)).value;
  const merged = (await load<string>(mergedRow)).get(mergedRow);
  const { id, file, request } = await prepareBackup(settings, version, merged);
  const { enqueueWithFiles } = await import('../../messaging/files/send.ts');
  await enqueueWithFiles('Vault.Put', (add) => ({ ...request, ref: add(file, file.name, 'original').ref }));
  await save(mergedRow, id);
}

/** configureBackup turns backups on or changes their retention, and backs up at once. */
export async function configureBackup(settings: BackupSettings) {
  await putItem(settingsItem, settings);
  await backUp();
}

/** deleteBackup turns backups off, and deletes the backup once any upload has finished. */
export async function deleteBackup() {
  await vault.mutate('Vault.Delete', { name: settingsItem });
  await navigator.locks.request(lockName, () => vault.mutate('Vault.Delete', { name: backupItem }));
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
