// Disconnects while the app is in the background, except to send what the app has queued.

import { signal } from '@preact/signals-core';
import type { Core } from './core.ts';

/** How long a client in the background stays connected without progress, in ms. A rejected call is not progress. */
const flushIdleTimeout = 5000;

/** The limit on a flush that makes progress, in ms. Phones allow about 30 seconds of background work. */
const maxFlushDuration = 25_000;

/** How long an open socket may be silent at the start of a flush before it is replaced, in ms. */
const flushProbeTimeout = 2000;

interface LifecycleOptions {
  stayConnected?: boolean;
  /** Reports whether anything remains to be sent. It must read signals. */
  hasWork(): boolean;
  saveCache(): Promise<void>;
}

export function createLifecycle(
  { connection, outbox, sync, timers }: Core,
  { stayConnected, hasWork, saveCache }: LifecycleOptions,
) {
  const appCalls = signal(0);
  const { inBackground } = sync;
  let latestFlush = 0;

  function setForeground(foreground: boolean) {
    const wasInBackground = inBackground.peek();
    inBackground.value = !foreground && !stayConnected;
    if (foreground && wasInBackground) connection.resume();
    else if (foreground) connection.probe();
    else if (stayConnected) void saveCache();
    else if (!wasInBackground) void flush();
  }

  /** flush connects a client in the background until it has nothing to send. It does nothing in the foreground. */
  async function flush() {
    if (!inBackground.peek()) return;
    const id = ++latestFlush;
    if (connection.paused.peek()) connection.resume();
    else if (outbox.items.peek().some((item) => !item.error)) connection.probe(flushProbeTimeout);
    await saveCache(); // The system may suspend the app before the flush ends.
    await waitForWork();
    await timers.until(() => !appCalls.value);
    if (!inBackground.peek() || id !== latestFlush) return;
    connection.pause();
    await saveCache();
  }

  /** waitForWork waits until the work is done, stops making progress, or reaches maxFlushDuration. */
  async function waitForWork() {
    const deadline = Date.now() + maxFlushDuration;
    const isDone = () => !appCalls.value && !connection.activeCalls.value && !hasWork();
    while (!isDone() && Date.now() < deadline) {
      const before = connection.progress.value;
      const hasProgressed = () => connection.progress.value !== before;
      await timers.until(() => isDone() || hasProgressed(), Math.min(flushIdleTimeout, deadline - Date.now()));
      if (!hasProgressed()) return;
    }
  }

  /** whileConnected runs one of the app's calls. In the background, it connects until the call has ended. */
  async function whileConnected<T>(call: () => Promise<T>): Promise<T> {
    if (!inBackground.peek()) return call();
    appCalls.value = appCalls.peek() + 1;
    void flush();
    try {
      return await call();
    } finally {
      appCalls.value = appCalls.peek() - 1;
    }
  }

  return { setForeground, flush, whileConnected };
}
