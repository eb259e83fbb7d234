// The backup section of Settings > Encryption.

import { backupItem, settingsItem, type BackupSettings } from '@kith/sdk/encryption/vault';
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import { formatDateTime, formatDuration, t } from '../../i18n/index.ts';
import { RowLabel, Rows, Select, Switch } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { backingUp, backUp, configureBackup, defaultBackupDays, deleteBackup, restoreBackup } from './backup.ts';
import { showError } from './secret.tsx';
import { strings } from './strings.ts';
import { pendingPuts, readItem, vault, vaultItem } from './vault.ts';

/** The retention periods on offer, in days. Zero means no limit. */
const retentions = [7, 30, 90, 0];

const configure = (days: number) => configureBackup({ days }).catch(showError);

export function BackupSection() {
  const [settings, backup] = [vaultItem(settingsItem), vaultItem(backupItem)];
  const busy = backingUp.value || pendingPuts(backupItem).length > 0;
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
        {settings && (
          <li>
            <RowLabel
              name={strings.lastBackup}
              hint={busy ? strings.backingUp : backup ? formatDateTime(backup.updated_at!) : strings.noBackup}
            />
            <button
              class="button little"
              disabled={busy || !connected.value}
              onClick={() => void backUp().catch(showError)}
            >
              {strings.backUpNow}
            </button>
          </li>
        )}
        {backup && <Restore />}
      </Rows>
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
    status.value = await restoreBackup().then(strings.restored, (error: Error) => error.message || strings.failed);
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
