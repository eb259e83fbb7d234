import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { KithError } from '../../api/socket.ts';

/** The delay between polls, in ms. Payments have no events, and are polled only while a sheet waits for them. */
const pollInterval = 700;

/** usePolling passes each result of `fetch` to `set`, for as long as `key` is truthy and unchanged. */
export function usePolling<T>(key: unknown, fetch: () => Promise<T>, set: (result: T) => void) {
  useEffect(() => {
    let active = Boolean(key);
    const poll = async () => {
      if (!active) return;
      const result = await fetch().catch(() => undefined); // The next poll retries.
      if (active && result) set(result);
      setTimeout(poll, pollInterval);
    };
    setTimeout(poll, pollInterval);
    return () => {
      active = false;
    };
  }, [key]);
}

/** useAction tracks a form's request. `run` turns an async function into an event handler. */
export function useAction() {
  const [busy, error] = [useSignal(false), useSignal('')];
  const run = (action: () => Promise<void>) => async (e?: Event) => {
    e?.preventDefault();
    if (busy.value) return;
    [busy.value, error.value] = [true, ''];
    await action().catch((failure: KithError) => {
      error.value = failure.message;
    });
    busy.value = false;
  };
  return { busy: busy.value, error: error.value, run };
}
