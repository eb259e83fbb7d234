// What concerns the whole page: that there is no connection, and what the server has refused.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { open } from './api/socket.ts';
import { makesMessage, outbox, refusal, warned } from './store/outbox.ts';
import { t } from './i18n/index.ts';
import { Icon } from './ui/icons.tsx';
import { Lazy } from './ui/lazy.tsx';

/** A short cut is not worth a word. */
const patience = 2000;

export function Strip() {
  const long = useSignal(false);
  useEffect(() => {
    if (open.value) {
      long.value = false;
      return;
    }
    const timer = setTimeout(() => {
      long.value = true;
    }, patience);
    return () => clearTimeout(timer);
  }, [open.value]);
  if (!long.value || open.value)
    return warned.value ? <Lazy load={() => import('./outbox-warning.tsx')} what="Warning" quiet /> : null;
  const waiting = outbox.value.filter((s) => makesMessage(s) && !s.refused).length;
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
    if (!refusal.value) return;
    const timer = setTimeout(() => {
      refusal.value = '';
    }, 6000);
    return () => clearTimeout(timer);
  }, [refusal.value]);
  return (
    <p class="toast" role="alert">
      {refusal.value && <span class="card">{refusal.value}</span>}
    </p>
  );
}
