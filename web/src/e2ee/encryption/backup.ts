// Backs up encrypted chats and their files to the vault while the app is open: daily, and soon after a deletion.

import { Backups, type BackupOptions, type Restored } from '@kith/sdk/encryption/backup';
import { backupItem, settingsItem, type BackupSettings } from '@kith/sdk/encryption/vault';
import { computed, effect, signal } from '@preact/signals';
import { kith } from '../../api/client.ts';
import { auth } from '../../api/http.ts';
import { serverOrigin } from '../../api/platform.ts';
import { call, connected } from '../../api/socket.ts';
import { deviceState, engine } from '../../store/encryption.ts';
import { load, save } from '../../store/persist.ts';
import { serverNow } from '../../store/time.ts';
import { strings } from './strings.ts';
import { putItem, readItem, vault, vaultItem } from './vault.ts';

const dayMs = 86_400_000;
/** How often an open tab checks whether a backup is due, in ms. */
export const checkInterval = 3_600_000;
/** The delay of the first check, in ms, which leaves time to fetch new messages. */
const startDelay = 60_000;
/** How often an open tab looks for deletions, which must leave the backup before a restore can bring them back, in ms. */
const deletionInterval = 20_000;
/** A daily backup uploads at most half of the default daily upload limit, so that the user can still send files. */
const maxDailyFileBytes = 512 << 20;

/** How long the server keeps a backup, unless the user chooses otherwise. */
export const defaultBackupDays = 90;

/** The local row with the server's time of this device's last backup, in Unix ms. */
const lastRunRow = 'backup-last-run';

/** The local row with the engine's last deletion as of that backup. */
const lastDeletionRow = 'backup-last-deletion';

const lockName = 'kith-backup-schedule';

export const backups = new Backups({ core: kith.core, call, engine, url: serverOrigin(), auth });

/** backupProgress is the share that this tab's backup has uploaded, or undefined if none is running. */
export const backupProgress = signal<number | undefined>(undefined);

/** backUp brings the backup up to date, if backups are on and `isWanted` agrees. One tab runs it at a time. */
export const backUp = (options?: BackupOptions, isWanted = async () => true) =>
  navigator.locks.request(lockName, async () => {
    const { items = [] } = await call('Vault.List', {});
    if (!items.some(({ name }) => name === settingsItem) || !(await isWanted())) return;
    const onProgress = (share: number) => {
      backupProgress.value = share;
    };
    onProgress(0);
    try {
      const { days } = (await readItem<BackupSettings>(settingsItem)).value;
      const lastDeletion = await engine.lastDeletion();
      await backups.backUp({ ...options, days, onProgress });
      if (lastDeletion) await save(lastDeletionRow, lastDeletion);
      await save(lastRunRow, (await call('Vault.Get', { name: backupItem })).updated_at);
    } finally {
      backupProgress.value = undefined;
    }
  });

/** isDue is also true if the backup is older than this device's last run, as after a restore of the server. */
async function isDue(): Promise<boolean> {
  const lastRun = (await load<number>(lastRunRow)).get(lastRunRow) ?? 0;
  return serverNow() - lastRun > dayMs || (vaultItem(backupItem)?.updated_at ?? 0) < lastRun || hasNewDeletion();
}

async function hasNewDeletion(): Promise<boolean> {
  return (await engine.lastDeletion()) !== (await load<string>(lastDeletionRow)).get(lastDeletionRow);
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

/** describeRestored says what a backup or a transfer has added, and what it could not. */
export const describeRestored = ({ messages, files, damagedParts, isFull, problem }: Restored) =>
  [
    strings.restored(messages),
    files && strings.restoredFiles(files),
    damagedParts && strings.restoreDamaged,
    isFull && strings.restoreFull,
    problem && strings.transferProblems[problem],
  ]
    .filter(Boolean)
    .join(' · ');

const enabled = computed(() => deviceState.value === 'ready' && connected.value && Boolean(vaultItem(settingsItem)));

effect(() => {
  if (!enabled.value) return;
  // Settings shows the last backup's time and its problem, and the next check retries.
  const check = () => void backUp({ maxFileBytes: maxDailyFileBytes }, isDue).catch(() => {});
  const [first, later] = [setTimeout(check, startDelay), setInterval(check, checkInterval)];
  let tried: string | undefined;
  const deletions = setInterval(async () => {
    const last = await engine.lastDeletion().catch(() => tried);
    if (last !== tried) check();
    tried = last;
  }, deletionInterval);
  return () => {
    clearInterval(deletions);
    clearTimeout(first);
    clearInterval(later);
  };
});
