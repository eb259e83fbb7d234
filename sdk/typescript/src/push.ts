// The push methods of KithClient. See docs/push.md.

import { batch, signal } from '@preact/signals-core';
import type { Core } from './core.ts';
import { reportForeground } from './foreground.ts';
import { withRetries } from './retry.ts';
import { randomId } from './token.ts';
import type { PushAddress } from './types.ts';

export function createPush(core: Core, closed: AbortSignal) {
  const { call } = core.connection;
  const foreground = signal<boolean | undefined>(undefined);
  const registrations = signal(0);
  let latest: PushAddress;
  let followsFocus = false;

  reportForeground(core, () => {
    void registrations.value; // The server ignores the state of users without a token.
    return foreground.value;
  });

  // This bypasses the outbox, which could replay an expired token after a restart.
  async function register(address: PushAddress) {
    latest = address;
    await withRetries(core, [closed], () => call('Push.Register', { request_id: randomId(), address: latest }));
    registrations.value++;
  }

  function setForeground(isForeground: boolean) {
    if (!followsFocus) foreground.value = isForeground;
  }

  function setFocused(isFocused: boolean) {
    followsFocus = true;
    batch(() => {
      if (isFocused || foreground.peek()) foreground.value = isFocused; // A page that never had the focus reports nothing.
      registrations.value = registrations.peek() + 1;
    });
  }

  return { setForeground, setFocused, register };
}
