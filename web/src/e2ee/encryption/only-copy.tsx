// Warns that a sign-out or an account deletion erases encrypted chats, and offers to save them first.

import type { Unsaved } from '@kith/sdk/encryption/engine/api';
import { backupItem, settingsItem } from '@kith/sdk/encryption/vault';
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import { exportName } from '../../components/download.ts';
import { deviceState, engine } from '../../store/encryption.ts';
import { RowLabel } from '../../ui/rows.tsx';
import { backUp, backupProgress, backups, configureBackup, defaultBackupDays } from './backup.ts';
import { strings } from './strings.ts';
import { isKeyUnsaved, vaultItem } from './vault.ts';
import { useAction } from '../../store/action.ts';

/** useSaving runs a backup or an export. Its status is the progress, the result or the error. */
function useSaving() {
  const action = useAction(strings.failed);
  const status = useSignal('');
  const show = (text: string) => {
    status.value = text;
  };
  const run = (save: (show: (text: string) => void) => Promise<string>) =>
    action.run(async () => {
      show('');
      show(await save(show));
    });
  return { isBusy: action.busy, status: action.error || status.value, run };
}

/** useUnsaved returns undefined while it counts, and null if it cannot. */
function useUnsaved(count: () => Promise<Unsaved>) {
  const unsaved = useSignal<Unsaved | null | undefined>(undefined);
  const refresh = async () => {
    unsaved.value = await count().catch(() => null);
  };
  useEffect(() => void refresh(), []);
  return [unsaved.value, refresh] as const;
}

const exportChats = async (show: (text: string) => void) =>
  (await import('./export.ts')).saveChats(exportName('encrypted'), show);

const showRecoveryKey = async () => (await import('./device-sheets.tsx')).showRecoveryKey();

/** ExportRow saves the chats at once, while the server's export has a waiting period. */
export function ExportRow() {
  const { isBusy, status, run } = useSaving();
  return (
    <li>
      <span class="grow" role="status">
        <RowLabel name={strings.exportChats} hint={status || strings.exportDescription} />
      </span>
      <button class="button little" disabled={isBusy} onClick={() => run(exportChats)}>
        {strings.export}
      </button>
    </li>
  );
}

/** BeforeSignOut says what the backup lacks. */
export function BeforeSignOut() {
  const [unsaved, refresh] = useUnsaved(() => backups.unsaved());
  const { isBusy, status, run } = useSaving();
  const isReady = deviceState.value === 'ready';
  const isIncomplete = unsaved === null || Boolean(unsaved?.messages || unsaved?.files);
  const backUpNow = async () => {
    await (vaultItem(settingsItem) ? backUp() : configureBackup({ days: defaultBackupDays })).finally(refresh);
    const problem = (await backups.status())?.problem;
    return problem ? strings.backupProblems[problem] : strings.backedUp;
  };
  const warnings = [
    isIncomplete && (unsaved ? strings.notInBackup(unsaved.messages, unsaved.files) : strings.notChecked),
    unsaved?.secret && strings.secretOnlyHere,
    unsaved && !isIncomplete && vaultItem(backupItem) && isKeyUnsaved() && strings.backupNeedsKey,
  ].filter(Boolean);
  return (
    <div class="only-copy pad">
      <p class={warnings.length ? 'error-text' : 'soft'} role="status">
        {unsaved === undefined
          ? strings.checkingBackup
          : warnings.join(' ') || (vaultItem(backupItem) && strings.allInBackup)}
      </p>
      <div>
        {isIncomplete && isReady && (
          <button class="button little main" disabled={isBusy || !connected.value} onClick={() => run(backUpNow)}>
            {strings.backUpNow}
          </button>
        )}
        <button class="button little" disabled={isBusy} onClick={() => run(exportChats)}>
          {strings.exportChats}
        </button>
        {isReady && (
          <button class="button little" onClick={showRecoveryKey}>
            {strings.recoveryKey}
          </button>
        )}
      </div>
      <p class="small soft" role="status">
        {backupProgress.value === undefined ? status : strings.backingUp(backupProgress.value)}
      </p>
    </div>
  );
}

/** BeforeDeletion offers no backup, because the deletion erases that too. */
export function BeforeDeletion() {
  const [history] = useUnsaved(() => engine.countUnsaved());
  const { isBusy, status, run } = useSaving();
  if (history && !history.messages && !history.secret) return null;
  return (
    <div class="only-copy">
      <p class="small error-text">{strings.deletionErasesChats}</p>
      <div>
        <button type="button" class="button little" disabled={isBusy} onClick={() => run(exportChats)}>
          {strings.exportChats}
        </button>
      </div>
      <p class="small soft" role="status">
        {status}
      </p>
    </div>
  );
}
