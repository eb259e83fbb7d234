// App-wide notices: the connection banner and the error toast.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { connected } from '../api/socket.ts';
import { makesMessage, outbox, lastError, droppedCount } from '../store/outbox.ts';
import { catchingUp, hasUnavailableChats } from '../store/sync.ts';
import { t } from '../i18n/index.ts';
import { Icon } from '../ui/icons.tsx';
import { Lazy } from '../ui/lazy.tsx';
import { modalCount } from '../ui/sheet.tsx';
import { UndoOffer } from '../ui/undo.tsx';
import { LoadStatus } from '../ui/load-status.tsx';

/** Delay in ms before the banner appears, so that brief disconnects and ordinary syncs go unnoticed. */
const delays = { offline: 2000, updating: 4000, someChatsUnavailable: 2000 };

function currentStatus(): keyof typeof delays | undefined {
  if (!connected.value) return 'offline';
  if (hasUnavailableChats.value) return 'someChatsUnavailable';
  return catchingUp.value ? 'updating' : undefined;
}

export function StatusBanner() {
  const status = currentStatus();
  const shown = useSignal<typeof status>(undefined);
  useEffect(() => {
    shown.value = undefined;
    if (!status) return;
    const timer = setTimeout(() => {
      shown.value = status;
    }, delays[status]);
    return () => clearTimeout(timer);
  }, [status]);
  if (!status || shown.value !== status)
    return droppedCount.value ? <Lazy load={() => import('./outbox-warning.tsx')} name="OutboxWarning" quiet /> : null;
  const waiting = outbox.value.filter((s) => makesMessage(s) && !s.error).length;
  return (
    <p class="banner" role="status">
      <Icon name="clock" small />
      <span class="grow">
        {t[status]} {waiting > 0 && t.waiting(waiting)}
      </span>
    </p>
  );
}

export function Toast() {
  useEffect(() => {
    if (!lastError.value) return;
    const timer = setTimeout(() => {
      lastError.value = '';
    }, 6000);
    return () => clearTimeout(timer);
  }, [lastError.value]);
  // Only a popover can be drawn above a modal dialog.
  const coversModal = Boolean(lastError.value && modalCount.value);
  return (
    <p
      class="toast"
      role="alert"
      popover={coversModal ? 'manual' : undefined}
      ref={(box) => void (coversModal && box?.togglePopover(true))}
    >
      {lastError.value && <span class="card">{lastError.value}</span>}
      {!modalCount.value && <UndoOffer />}
      {!modalCount.value && <LoadStatus />}
    </p>
  );
}
