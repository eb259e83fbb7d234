// The call engine's part of the initial bundle. It loads the rest when there is a call.

import { signal } from '@preact/signals';
import { call, connected, type KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import { withStrings } from '../../i18n/strings.ts';
import { onEvent } from '../../store/sync.ts';

/** callsLoaded is true once this tab has made a call or learned of one. */
export const callsLoaded = signal(false);

/** callsEnabled is true if the tenant offers calls. */
export const callsEnabled = signal(false);

const load = () => withStrings(import('./incoming.ts'));

/** Retry delay after a transient error, in ms. */
const retryDelay = 2000;

/** Events are replayed after a reconnect, so only the server's list says what is ringing now. */
function listIncoming() {
  call('Calls.ListIncoming', {})
    .then(async ({ calls, enabled = false }) => {
      callsEnabled.value = enabled;
      if (calls || callsLoaded.value) await (await load()).setRinging(calls);
    })
    .catch((error: KithError) => error.retryable && connected.value && setTimeout(throttled, retryDelay, listIncoming));
}

onEvent((event) => {
  if (/^(Connected|CallStarted|CallRingingStopped)$/.test(event.type)) throttled(listIncoming);
  if (event.type === 'CallChanged') void load().then((m) => m.applyState(event.conversation!, event.body.call!));
});

/** watchCall keeps a conversation's entry in `ongoingCalls` current. It returns a function that stops. */
export const watchCall = (conversation_id: number) =>
  connected.subscribe(async (online) => {
    try {
      if (online && (callsLoaded.value || (await call('Calls.Get', { conversation_id })).call))
        await (await load()).fetchState(conversation_id);
    } catch {
      /* The next change or reconnect updates it. */
    }
  });
