// The backup section of Settings > Encryption.

import type { BackupStatus } from '@kith/sdk/encryption/backup';
import { backupItem, settingsItem, type BackupSettings } from '@kith/sdk/encryption/vault';
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import { formatDateTime, formatDuration, t } from '../../i18n/index.ts';
import { mayHoldHistory } from '../../store/encrypted-history.ts';
import { RowLabel, Rows, Select, Switch } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import {
  backUp,
  backupProgress,
  backups,
  configureBackup,
  defaultBackupDays,
  deleteBackup,
  describeRestored,
} from './backup.ts';
import { ExportRow } from './only-copy.tsx';
import { showError } from './secret.tsx';
import { strings } from './strings.ts';
import { readItem, vault, vaultItem } from './vault.ts';

/** The retention periods on offer, in days. Zero means no limit. */
const retentions = [7, 30, 90, 0];

const configure = (days: number) => configureBackup({ days }).catch(showError);

export function BackupSection() {
  const [settings, backup] = [vaultItem(settingsItem), vaultItem(backupItem)];
  const requested = useSignal({ on: false });
  const toggle = async (on: boolean) => {
    requested.value = { on }; // Always renders again, so the switch stays on until the user confirms the deletion.
    if (!on)
      return confirm(
        strings.deleteBackup,
        strings.deleteBackupDescription,
        t.delete,
        () => void deleteBackup().catch(showError),
      );
    await configure(defaultBackupDays);
    requested.value = { on: false };
  };
  return (
    <>
      <h2>{strings.backup}</h2>
      <Rows>
        <Switch
          name={strings.backUp}
          hint={strings.backUpDescription}
          on={vault.value && Boolean(requested.value.on || settings || backup)}
          set={(on) => void toggle(on)}
        />
        {settings && <Retention version={settings.version} />}
        {settings && <LastBackup version={backup?.version} />}
        {backup && <Restore />}
        {mayHoldHistory() && <ExportRow />}
      </Rows>
    </>
  );
}

function LastBackup({ version }: { version?: number }) {
  const status = useSignal<BackupStatus | undefined>(undefined);
  const progress = backupProgress.value;
  const isRunning = progress !== undefined;
  useEffect(() => {
    if (!connected.value || isRunning) return;
    backups.status().then(
      (value) => {
        status.value = value;
      },
      () => {},
    ); // Retried on reconnect.
  }, [version, connected.value, isRunning]);
  const { savedAt, problem, damagedParts } = status.value ?? {};
  const time = savedAt ? formatDateTime(savedAt) : version && !status.value ? t.loading : strings.noBackup;
  const warnings = [problem && strings.backupProblems[problem], damagedParts && strings.backupDamaged].filter(Boolean);
  return (
    <>
      <li>
        <RowLabel name={strings.lastBackup} hint={isRunning ? strings.backingUp(progress) : time} />
        <button
          class="button little"
          disabled={isRunning || !connected.value}
          onClick={() => void backUp().catch(showError)}
        >
          {strings.backUpNow}
        </button>
      </li>
      {!isRunning && warnings.length > 0 && (
        <li>
          <p class="small error-text" role="alert">
            {warnings.join(' ')}
          </p>
        </li>
      )}
    </>
  );
}

function Retention({ version }: { version?: number }) {
  const days = useSignal<number | undefined>(undefined);
  useEffect(() => {
    if (!connected.value) return;
    readItem<BackupSettings>(settingsItem).then(
      ({ value }) => {
        days.value = value.days;
      },
      () => {},
    ); // Retried on reconnect.
  }, [version, connected.value]);
  if (days.value === undefined) return null;
  return (
    <Select
      name={strings.keepFor}
      hint={strings.keepForDescription}
      now={days.value}
      among={retentions.map((n) => [n, n ? formatDuration(n * 86_400) : strings.untilDeleted] as const)}
      set={(n) => {
        days.value = n;
        void configure(n);
      }}
    />
  );
}

function Restore() {
  const status = useSignal('');
  const restore = async () => {
    status.value = strings.restoring;
    status.value = await backups.restore().then(describeRestored, (error: Error) => error.message || strings.failed);
  };
  return (
    <li>
      <span class="grow" role="status">
        <RowLabel name={strings.restoreBackup} hint={status.value || strings.restoreDescription} />
      </span>
      <button class="button little" disabled={status.value === strings.restoring || !connected.value} onClick={restore}>
        {strings.restore}
      </button>
    </li>
  );
}
