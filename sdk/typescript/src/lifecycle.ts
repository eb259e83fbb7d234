// Disconnects while the app is in the background, except to send what the app has queued.

import { signal } from '@preact/signals-core';
import type { Core } from './core.ts';

/** How long a client in the background may stay connected to send, in ms. */
const flushTimeout = 5000;

interface LifecycleOptions {
  stayConnected?: boolean;
  /** Reports whether anything remains to be sent. It must read signals. */
  hasWork(): boolean;
  saveCache(): Promise<void>;
}

export function createLifecycle({ connection, timers }: Core, { stayConnected, hasWork, saveCache }: LifecycleOptions) {
  const appCalls = signal(0);
  let inBackground = false;
  let latestFlush = 0;

  function setForeground(foreground: boolean) {
    const wasInBackground = inBackground;
    inBackground = !foreground && !stayConnected;
    if (foreground && wasInBackground) connection.resume();
    else if (foreground) void connection.probe();
    else if (stayConnected) void saveCache();
    else if (!wasInBackground) void flush();
  }

  /** flush connects a client in the background until it has nothing to send. It does nothing in the foreground. */
  async function flush() {
    if (!inBackground) return;
    const id = ++latestFlush;
    if (connection.paused.peek()) connection.resume();
    await saveCache(); // The system may suspend the app before the flush ends.
    await timers.until(() => !appCalls.value && !connection.activeCalls.value && !hasWork(), flushTimeout);
    await timers.until(() => !appCalls.value);
    if (!inBackground || id !== latestFlush) return;
    connection.pause();
    await saveCache();
  }

  /** whileConnected runs one of the app's calls. In the background, it connects until the call has ended. */
  async function whileConnected<T>(call: () => Promise<T>): Promise<T> {
    if (!inBackground) return call();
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
