// App-wide notices: the offline banner and the error toast.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { connected } from './api/socket.ts';
import { makesMessage, outbox, lastError, droppedCount } from './store/outbox.ts';
import { t } from './i18n/index.ts';
import { Icon } from './ui/icons.tsx';
import { Lazy } from './ui/lazy.tsx';

/** Delay in ms before the offline banner appears, so that brief disconnects go unnoticed. */
const offlineDelay = 2000;

export function StatusBanner() {
  const long = useSignal(false);
  useEffect(() => {
    if (connected.value) {
      long.value = false;
      return;
    }
    const timer = setTimeout(() => {
      long.value = true;
    }, offlineDelay);
    return () => clearTimeout(timer);
  }, [connected.value]);
  if (!long.value || connected.value)
    return droppedCount.value ? <Lazy load={() => import('./outbox-warning.tsx')} what="OutboxWarning" quiet /> : null;
  const waiting = outbox.value.filter((s) => makesMessage(s) && !s.error).length;
  return (
    <p class="strip" role="status">
      <Icon name="clock" small />
      <span class="grow">
        {t.offline} {waiting > 0 && t.waiting(waiting)}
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
  return (
    <p class="toast" role="alert">
      {lastError.value && <span class="card">{lastError.value}</span>}
    </p>
  );
}
