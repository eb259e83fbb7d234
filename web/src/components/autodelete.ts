// Tracks each conversation's disappearing messages timer.

import { useEffect } from 'preact/hooks';
import { call, connected } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import { load, save } from '../store/persist.ts';
import { autoDelete, shortestAutoDelete } from '../store/outbox.ts';
import { me } from '../store/state.ts';
import { onEvent } from '../store/sync.ts';

const keyOf = (conversation: number) => `timer:${conversation}`;

/**
 * useAutoDelete returns a signal with the timer in seconds. It is 0 if the timer is off, and undefined
 * until loaded.
 */
export function useAutoDelete(conversation_id: number) {
  const seconds = autoDelete(conversation_id);
  const min = shortestAutoDelete(conversation_id);
  useEffect(() => {
    const key = keyOf(conversation_id);
    if (seconds.value === undefined) return void loadTimer(conversation_id);
    if (seconds.value) min.value = Math.min(seconds.value, min.value ?? Infinity);
    void save(key, min.value && [seconds.value, min.value]);
  }, [conversation_id, seconds.value, min.value]);
  useEffect(() => {
    if (!connected.value) return;
    const ask = () => fetchTimer(conversation_id);
    ask();
    return onEvent((event) => {
      if (event.type === 'AutoDeleteChanged' && event.conversation === conversation_id) throttled(ask); // Refetch, in case a stale reply is in flight.
      // A blocked chat receives no timer events, so refetch after unblocking. The UI unblocks
      // optimistically, but the query succeeds only after DialogJoined.
      if (event.type === 'DialogJoined' && event.body.conversation_id === conversation_id) ask();
    });
  }, [conversation_id, connected.value]);
  return seconds;
}

/** isTimerLonger reports whether a timer keeps messages longer than the user expects, so that sending would fail. */
export const isTimerLonger = (conversation: number, seconds: number): boolean =>
  (seconds || Infinity) > (shortestAutoDelete(conversation).value ?? Infinity);

async function loadTimer(conversation: number) {
  const key = keyOf(conversation);
  const [seconds, shortest] = (await load<number[]>(key)).get(key) ?? [];
  autoDelete(conversation).value ??= seconds;
  shortestAutoDelete(conversation).value ??= shortest;
}

function fetchTimer(conversation_id: number) {
  call('Timers.AutoDelete', { conversation_id }).then(
    ({ seconds = 0 }) => {
      autoDelete(conversation_id).value = seconds;
    },
    () => {},
  ); // An open chat retries on reconnect.
}

onEvent((event) => {
  if (event.type !== 'AutoDeleteChanged' && event.type !== 'AccessChanged') return;
  const conversation = event.conversation!;
  const seconds = autoDelete(conversation);
  if (event.type === 'AccessChanged') {
    if (seconds.value !== undefined) throttled(() => fetchTimer(conversation), seconds); // A change may have been missed.
    return;
  }
  if (event.by === me.value) shortestAutoDelete(conversation).value = undefined;
  else if (seconds.value === undefined) void loadTimer(conversation); // The user may still expect the stored timer.
  seconds.value = event.body.seconds ?? 0;
});
