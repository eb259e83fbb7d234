// The push methods of KithClient. See docs/push.md.

import { effect, signal, untracked } from '@preact/signals-core';
import type { Core } from './core.ts';
import { withRetries } from './retry.ts';
import { randomId } from './token.ts';
import type { PushAddress } from './types.ts';

/** In ms. The foreground state expires on the server after 1 minute. */
const heartbeatInterval = 45_000;

export function createPush(core: Core, closed: AbortSignal) {
  const { call, connected } = core.connection;
  const foreground = signal(false);
  let latest: PushAddress;

  // A failure causes at most a redundant notification.
  const report = () => void call('Push.SetForeground', { foreground: foreground.peek() }).catch(() => {});

  effect(() => {
    if (!foreground.value || !connected.value) return;
    untracked(report);
    const timer = setInterval(report, heartbeatInterval);
    return () => {
      clearInterval(timer);
      if (connected.peek()) report();
    };
  });

  // This bypasses the outbox, which could replay an expired token after a restart.
  async function register(address: PushAddress) {
    latest = address;
    await withRetries(core, [closed], () => call('Push.Register', { request_id: randomId(), address: latest }));
    if (foreground.peek()) report(); // The server ignores the state of users without a token.
  }

  return { foreground, register };
}
