// The state of a request that a screen shows. The messenger, the console and the portal all load data through it, so
// it must not import the SDK's client.

import { batch, signal } from '@preact/signals';
import { useEffect, useMemo, useRef } from 'preact/hooks';

/** The retry delay after a transient error, in ms. */
export const retryDelay = 3000;

/** How often to refetch data for which the client gets no events, in ms. */
export const pollInterval = 10_000;

/** A Fetcher requests data. It receives the previous result. */
export type Fetcher<T> = (last: T | null | undefined) => Promise<T>;

export interface QueryOptions<T> {
  /** Identifies the request. A new key discards the result, and fetches again. */
  key?: string;
  /** Data that the screen already has. It replaces the first request. */
  initial?: T;
  /** Keeps the last result after a permanent error. Do not set it for content that the user can lose access to. */
  keepsData?: boolean;
}

export type Query<T> = ReturnType<typeof createQuery<T>>;

export const isTransient = (error: unknown): boolean => Boolean((error as { retryable?: boolean }).retryable);

/**
 * createQuery runs requests one at a time, so that a slow response never overwrites a newer one, and retries after a
 * transient error. `data` is undefined while loading, and null after a permanent error.
 */
export function createQuery<T>(fetcher: Fetcher<T>, { initial, keepsData }: QueryOptions<T> = {}) {
  const data = signal<T | null | undefined>(initial);
  const error = signal<Error | undefined>(undefined);
  const hasAnswered = signal(initial !== undefined);
  let running = Promise.resolve();
  let isQueued = false;
  let isStopped = false;
  let retryTimer: ReturnType<typeof setTimeout> | undefined;
  let abandon: (() => void) | undefined;

  async function run(): Promise<void> {
    isQueued = false;
    clearTimeout(retryTimer);
    if (isStopped) return;
    try {
      const response = await new Promise<{ result: T } | void>((resolve, reject) => {
        abandon = resolve;
        fetcher(data.peek()).then((result) => resolve({ result }), reject);
      });
      if (!response) return;
      batch(() => {
        data.value = response.result;
        error.value = undefined;
        hasAnswered.value = true;
      });
    } catch (failure) {
      batch(() => {
        error.value = failure as Error;
        if (isTransient(failure)) retryTimer = setTimeout(refetch, retryDelay);
        else if (!keepsData) data.value = null;
      });
    }
  }

  /** refetch resolves when a request that started after the call has ended. */
  function refetch(): Promise<void> {
    if (!isQueued) running = running.then(run);
    isQueued = true;
    return running;
  }

  /** retry is refetch for a user who asks for it. It abandons the running request, which may hang. */
  function retry(): Promise<void> {
    error.value = undefined;
    abandon?.();
    return refetch();
  }

  function stop(): void {
    isStopped = true;
    clearTimeout(retryTimer);
  }

  return { data, error, hasAnswered, refetch, retry, stop };
}

/** useQueryState returns a query that lives as long as the component. Changing `fetcher` does not refetch. */
export function useQueryState<T>(fetcher: Fetcher<T>, options: QueryOptions<T> = {}): Query<T> {
  const latest = useMemo(() => ({ fetcher }), [options.key]);
  latest.fetcher = fetcher;
  const query = useMemo(() => createQuery<T>((last) => latest.fetcher(last), options), [latest]);
  useEffect(() => {
    if (options.initial === undefined) void query.refetch();
    return query.stop;
  }, [query]);
  return query;
}

/** usePageReturn calls `listener` when the page becomes visible again. */
export function usePageReturn(listener: () => unknown): void {
  const latest = useRef(listener);
  latest.current = listener;
  useEffect(() => {
    const notify = () => document.hidden || latest.current();
    document.addEventListener('visibilitychange', notify);
    return () => document.removeEventListener('visibilitychange', notify);
  }, []);
}

/** usePolling calls `refetch` regularly while the page is visible. It skips a turn if the last call has not ended. */
export function usePolling(refetch: () => unknown, enabled = true, interval = pollInterval): void {
  const latest = useRef(refetch);
  latest.current = refetch;
  useEffect(() => {
    if (!enabled) return;
    let isRunning = false;
    const timer = setInterval(async () => {
      if (document.hidden || isRunning) return;
      isRunning = true;
      await Promise.allSettled([latest.current()]); // After a failure, the next turn retries.
      isRunning = false;
    }, interval);
    return () => clearInterval(timer);
  }, [enabled, interval]);
}
