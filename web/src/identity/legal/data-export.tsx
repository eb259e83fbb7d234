// Requests and downloads the user's data export. Any of the user's devices can cancel a pending export.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { GetExportResponse, ExportTimes } from '@kith/sdk/types';
import { httpCall } from '../../api/http.ts';
import { connected } from '../../api/socket.ts';
import { inPortal, randomId } from '../../api/session.ts';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { dismissExportWarning, exportState } from './export-state.ts';
import { enqueue, lastError } from '../../store/outbox.ts';
import { serverNow, toDeviceDelay } from '../../store/time.ts';
import { formatBytes, formatDateTime, t } from '../../i18n/index.ts';
import { DeleteAccount } from './delete-account.tsx';
import { deviceState } from '../../store/encryption.ts';
import { exportButtons } from '../../slots/account.ts';
import { hasEncryptedChats, mayHoldHistory } from '../../store/encrypted-history.ts';
import { saveExport } from './save-export.ts';
import { strings } from './strings.ts';

const stop = () => exportState.mutate('Accounts.StopExport', {});

const settle = () => {
  dismissExportWarning();
  closeSheet();
};

/** warnOfExport warns that another device has requested an export. */
export const warnOfExport = ({ from }: ExportTimes) =>
  openSheet(() => (
    <Sheet title={strings.copyAsked}>
      <p class="soft pad">{strings.copyAskedDescription(formatDateTime(from!))}</p>
      <footer class="form-actions">
        <button class="button" onClick={settle}>
          {strings.itWasMe}
        </button>
        <button class="button bad" onClick={() => void stop().then(signOutOthers, () => {})}>
          {strings.notMe}
        </button>
      </footer>
    </Sheet>
  ));

const signOutOthers = () =>
  confirm(
    strings.copyStopped,
    strings.copyStoppedDescription,
    t.signOutOthers,
    () => void enqueue('Devices.SignOut', { all_others: true }).catch(() => {}),
  );

export const warnOfOperatorExport = (at: number) =>
  openSheet(() => (
    <Sheet title={strings.copyTaken}>
      <p class="soft pad">{strings.copyTakenDescription(formatDateTime(at))}</p>
      <footer class="form-actions">
        <button class="button" onClick={settle}>
          {t.understood}
        </button>
      </footer>
    </Sheet>
  ));

/** The maximum delay that setTimeout supports, in milliseconds. */
const longest = 2 ** 31 - 1;

/** DataExport shows the export's status and the available actions. */
export const DataExport = () => (
  <Card
    now={exportState.value}
    online={connected.value}
    canImport={!inPortal}
    refresh={exportState.refresh}
    perform={(method) => void exportState.mutate(method, {}).then(exportState.refresh, () => {})}
    fails={(why) => {
      lastError.value = why;
    }}
  />
);

/** DataExportOverHttp is DataExport for users who cannot open a socket, such as suspended users. */
export function DataExportOverHttp({ fails }: Pick<Props, 'fails'>) {
  const now = useSignal<GetExportResponse | undefined>(undefined);
  const failed = (error: Error) => fails(error.message || t.notLoadedWhy);
  const refresh = () =>
    void httpCall('Accounts.GetExport', {}).then((reply) => {
      now.value = reply;
    }, failed);
  useEffect(refresh, []);
  return (
    now.value && (
      <Card
        now={now.value}
        online
        refresh={refresh}
        perform={(method) => void httpCall(method, { request_id: randomId() }).then(refresh, failed)}
        fails={fails}
      />
    )
  );
}

/** encryptedNote says whether an export on this device has the encrypted chats. */
function encryptedNote(): string {
  if (inPortal || !(hasEncryptedChats.value || mayHoldHistory())) return '';
  return ['locked', 'unavailable'].includes(deviceState.value) ? strings.encryptedElsewhere : strings.encryptedAdded;
}

interface Props {
  now: GetExportResponse;
  online: boolean;
  canImport?: boolean;
  refresh(): void;
  perform(method: 'Accounts.Export' | 'Accounts.StopExport'): void;
  fails(why: string): void;
}

function Card({ now: { times, next_allowed_at: again }, online, canImport, refresh, perform, fails }: Props) {
  const progress = useSignal('');
  const summary = useSignal('');
  const ready = times && times.from! <= serverNow();
  const wait = times && !ready ? times.from! - serverNow() : 0;
  useEffect(() => {
    if (!wait) return;
    const timer = setTimeout(refresh, Math.min(toDeviceDelay(wait) + 500, longest));
    return () => clearTimeout(timer);
  }, [times?.from, ready]);
  const save = async () => {
    const show = (status: string) => {
      progress.value = status;
    };
    const showSize = (bytes: number) => show(strings.copyArrives(formatBytes(bytes)));
    showSize(0);
    summary.value = await saveExport(showSize, show).catch((e: Error) => {
      fails(e.message || strings.copyBroken);
      return '';
    });
    show('');
  };
  return (
    <section class="card data" aria-label={strings.yourData}>
      <h2>{strings.yourData}</h2>
      <p class="small soft" aria-live="polite">
        {progress.value
          ? progress.value
          : ready
            ? strings.copyReady(formatDateTime(times.until!))
            : times
              ? strings.copyWaits(formatDateTime(times.from!))
              : again
                ? strings.copyAgain(formatDateTime(again))
                : strings.yourDataDescription}{' '}
        {!progress.value && (summary.value || encryptedNote())}
      </p>
      <div>
        {ready ? (
          <button class="button little main" disabled={!online || Boolean(progress.value)} onClick={save}>
            <Icon name="take" small />
            {strings.download}
          </button>
        ) : (
          !times && (
            <button
              class="button little"
              disabled={!online || Boolean(again)}
              onClick={() => perform('Accounts.Export')}
            >
              <Icon name="take" small />
              {strings.getCopy}
            </button>
          )
        )}
        {times && !progress.value && (
          <button class="button little" onClick={() => perform('Accounts.StopExport')}>
            {strings.stopCopy}
          </button>
        )}
        {canImport && exportButtons.render(online)}
        <button
          class="button little bad"
          onClick={() =>
            void import('../accounts/credentials.ts').then((m) =>
              m.withReauthentication(() => openSheet(DeleteAccount)),
            )
          }
        >
          {strings.deleteAccount}
        </button>
      </div>
    </section>
  );
}
