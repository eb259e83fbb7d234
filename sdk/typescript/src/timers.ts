import { effect } from '@preact/signals-core';

/** Backoff bounds the delay between retries, in ms. */
export interface Backoff {
  min: number;
  max: number;
}

/** retryDelay returns an exponential delay with jitter, in ms. The first retry is attempt 0. */
export const retryDelay = (attempt: number, { min, max }: Backoff = { min: 1000, max: 30_000 }) =>
  Math.max(min, Math.min(max, min * 2 ** attempt) * (1 - Math.random() / 2));

export type Timers = ReturnType<typeof createTimers>;

/** createTimers returns timers that are all canceled together. Delays are in ms. */
export function createTimers() {
  const active = new Set<() => void>();
  let closed = false;

  /** after schedules `run`, and returns a function that cancels it. */
  function after(delay: number, run: () => unknown): () => void {
    if (closed) return () => {};
    const cancel = () => {
      clearTimeout(timer);
      active.delete(cancel);
    };
    const timer = setTimeout(() => {
      cancel();
      run();
    }, delay);
    active.add(cancel);
    return cancel;
  }

  function every(interval: number, run: () => unknown) {
    after(interval, () => {
      every(interval, run);
      run();
    });
  }

  /** until waits until a condition on signals is true, or until the timeout has passed. */
  function until(condition: () => unknown, timeout?: number): Promise<void> {
    const stops: (() => void)[] = [];
    return new Promise<void>((resolve) => {
      if (timeout !== undefined) stops.push(after(timeout, resolve));
      stops.push(effect(() => void (condition() && resolve())));
    }).then(() => {
      for (const stop of stops) stop();
    });
  }

  return {
    after,
    until,
    every,
    /** sleep never resolves once the timers are closed, which ends retry loops. */
    sleep: (delay: number) => new Promise<void>((resolve) => after(delay, resolve)),
    close() {
      closed = true;
      for (const cancel of active) cancel();
    },
  };
}

/** withTimeout rejects if `work` takes longer than `ms`. It does not cancel the work. */
export function withTimeout<T>(ms: number, work: T): Promise<Awaited<T>> {
  let timer: ReturnType<typeof setTimeout>;
  const timeout = new Promise<never>((_, reject) => (timer = setTimeout(() => reject(new Error('timed out')), ms)));
  return Promise.race([work, timeout]).finally(() => clearTimeout(timer));
}
