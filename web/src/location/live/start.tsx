// The sheet for sending a location or starting a live location. It reads the device's location only after
// a click and, for a live location, only after the user consents.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { call, connected, KithError } from '../../api/socket.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { Icon } from '../../ui/icons.tsx';
import { Select, RowLabel, Rows } from '../../ui/rows.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import type { Dialog } from '../../store/dialog.ts';
import { lastSeq } from '@kith/sdk/log';
import { enqueue } from '../../store/outbox.ts';
import { log } from '../../store/state.ts';
import { formatDuration, t } from '../../i18n/index.ts';
import './location.css';
import { ownShares, purpose } from './state.ts';
import { locate, type Failure } from './sender.ts';
import { strings, failureMessage } from './strings.ts';

/** The consent version that the on-screen text describes. */
const version = 1;
const times = [15 * 60, 3600, 8 * 3600, 24 * 3600];

export function ShareLocation({ dialog: d }: { dialog: Dialog }) {
  const conversation_id = d.conversation_id!;
  const max = ownShares.value.max_seconds ?? 0;
  const seconds = useSignal(times[0]!);
  const [asking, busy, problem] = [useSignal(false), useSignal(false), useSignal('')];
  const wanted = useRef(true); // False once the sheet closes, so a late fix is ignored.
  useEffect(
    () => () => {
      wanted.current = false;
    },
    [],
  );

  const attempt = (work: () => Promise<unknown>) => async () => {
    if (busy.value) return;
    [busy.value, problem.value] = [true, ''];
    await work().catch((error: Failure | KithError) => {
      problem.value = error instanceof KithError ? error.message : failureMessage(error);
    });
    busy.value = false;
  };
  const send = attempt(async () => {
    const { latitude, longitude, accuracy_m } = await locate();
    if (!wanted.current) return;
    void enqueue(
      'Messages.Send',
      { conversation_id, content: { location: { latitude, longitude, accuracy_m } } },
      { afterSeq: lastSeq(log(conversation_id).value) ?? 0 },
    );
    closeSheet();
  });
  // Bypass the outbox: a queued request could start sharing at a time the user doesn't expect.
  const share = attempt(async () => {
    if (!connected.value) throw new KithError('offline', strings.offline);
    if (asking.value) await call('Consents.Give', { purpose, version });
    else if (!(await call('Consents.List', {})).consents?.some((c) => c.purpose === purpose && c.given))
      return void (asking.value = true);
    await locate(); // Check that a location is available before posting the message.
    if (!wanted.current) return;
    await call('Live.Start', { conversation_id, request_id: crypto.randomUUID(), seconds: seconds.value });
    if (wanted.current) closeSheet();
  });

  const status = (
    <p class={`location-status small ${problem.value ? 'failed' : 'soft'}`} role="status">
      {problem.value || (busy.value && strings.locating)}
    </p>
  );
  if (asking.value) {
    return (
      <Sheet key="consent" title={strings.consentAsk}>
        <div class="pad scroll consent-form" tabIndex={0}>
          {strings.consentDescription.map((text, i) => (
            <p key={text} class={i ? 'soft' : ''}>
              {text}
            </p>
          ))}
        </div>
        {status}
        <footer class="form-actions">
          <button class="button" autofocus onClick={closeSheet}>
            {t.cancel}
          </button>
          <button class="button main" onClick={share}>
            {strings.agree}
          </button>
        </footer>
      </Sheet>
    );
  }
  return (
    <Sheet title={t.location}>
      <div class="pad scroll locating">
        <Rows>
          <li>
            <button class="wide" onClick={send}>
              <Icon name="place" />
              <RowLabel name={strings.sendHere} hint={strings.sendHereDescription} />
            </button>
          </li>
        </Rows>
        {max > 0 && !isEncrypted(conversation_id) && (d.peer || d.info?.type === 'GROUP') && (
          <Rows>
            <li>
              <button class="wide" onClick={share}>
                <Icon name="activity" />
                <RowLabel name={strings.share(formatDuration(seconds.value))} hint={strings.shareDescription} />
              </button>
            </li>
            <Select
              name={strings.howLong}
              now={seconds.value}
              among={times.filter((s) => s <= max).map((s) => [s, formatDuration(s)] as const)}
              set={(s) => {
                seconds.value = s;
              }}
            />
          </Rows>
        )}
      </div>
      {status}
    </Sheet>
  );
}
