import { computed } from '@preact/signals-core';
import type { Core } from './core.ts';
import { KithError } from './errors.ts';
import { retryDelay } from './timers.ts';

const defaultBackoff = { min: 500, max: 15_000 };

/** withRetries repeats `task` after retryable errors. It rejects with `offline` once any of the signals aborts. */
export async function withRetries<T>(
  core: Core,
  signals: (AbortSignal | undefined)[],
  task: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const any = new AbortController(); // React Native has no AbortSignal.any.
  const abort = () => any.abort();
  for (const signal of signals) signal?.addEventListener('abort', abort);
  try {
    for (let attempt = 0; !signals.some((signal) => signal?.aborted); attempt++) {
      try {
        return await task(any.signal);
      } catch (error) {
        if (!(error as KithError).retryable) throw error;
        await waitToRetry(core, attempt, any.signal);
      }
    }
    throw new KithError('offline', 'the request was canceled', { reason: 'canceled' });
  } finally {
    for (const signal of signals) signal?.removeEventListener('abort', abort);
  }
}

/** waitToRetry waits until the backoff has passed, the client is back online, or the signal aborts. */
export async function waitToRetry(core: Core, attempt: number, signal: AbortSignal): Promise<void> {
  const online = computed(() => core.connection.connected.value && !core.sync.catchingUp.value);
  let wake!: () => void;
  const woken = new Promise<void>((resolve) => (wake = () => resolve()));
  let wasOnline = online.peek();
  const unsubscribe = online.subscribe((isOnline) => {
    if (isOnline && !wasOnline) wake();
    wasOnline = isOnline;
  });
  const cancelTimer = core.timers.after(retryDelay(attempt, core.backoff ?? defaultBackoff), wake);
  signal.addEventListener('abort', wake);
  if (!signal.aborted) await woken;
  signal.removeEventListener('abort', wake);
  cancelTimer();
  unsubscribe();
}
