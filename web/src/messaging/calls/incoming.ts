// Tracks the calls of the user's conversations, and decides which of them ring.
//
// A browser's tabs are one device to the server, and a connection cannot move between tabs. So all tabs show an incoming call,
// and Web Locks choose the one that rings and keep a second one from joining.

import { computed, effect, signal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import type { CallStarted, CallState } from '@kith/sdk/types';
import { me } from '../../store/state.ts';
import { serverNow, toDeviceDelay } from '../../store/time.ts';
import { callsLoaded } from './entry.ts';
import { leave } from './requests.ts';
import { activeCall, incomingCalls, ongoingCalls } from './state.ts';

callsLoaded.value = true;

/** latestCalls includes ended calls, so that a late reply cannot revive one. */
export const latestCalls = signal<ReadonlyMap<number, CallState>>(new Map());

/** applyState records a call's state, unless a newer one is known. */
export function applyState(conversation: number, state: CallState) {
  const known = latestCalls.value.get(conversation);
  if (known && isOlder(state, known)) return;
  latestCalls.value = new Map(latestCalls.value).set(conversation, state);
  ongoingCalls.value = new Map([...latestCalls.value].filter(([, c]) => !c.outcome));
}

const isOlder = (state: CallState, known: CallState) =>
  state.call_id === known.call_id
    ? Boolean(known.outcome) || (state.version ?? 0) < (known.version ?? 0)
    : state.started_at! < known.started_at!;

/** markEnded records the end of a call whose last CallChanged was lost. */
export const markEnded = (conversation: number, state: CallState) =>
  applyState(conversation, { ...state, outcome: state.answered_at ? 'COMPLETED' : 'MISSED' });

export async function fetchState(conversation_id: number) {
  const known = ongoingCalls.value.get(conversation_id);
  const { call: state } = await call('Calls.Get', { conversation_id });
  if (state) applyState(conversation_id, state);
  else if (known) markEnded(conversation_id, known);
}

const ringing = signal<CallStarted[]>([]);

/** The last call of each conversation that stopped ringing in this tab. The server may not know yet. */
const silenced = signal<ReadonlyMap<number, number>>(new Map());

export function silence(conversation: number, id: number) {
  silenced.value = new Map(silenced.peek()).set(conversation, id);
}

/** setRinging applies the reply of Calls.ListIncoming. */
export async function setRinging(calls: CallStarted[] = []) {
  ringing.value = calls;
  const unknown = calls.filter((c) => latestCalls.value.get(c.conversation_id!)?.call_id !== c.call_id);
  await Promise.all(unknown.map((c) => fetchState(c.conversation_id!)));
}

/** busyIn is the conversation of this tab's call, until the call ends. */
export const busyIn = computed(() =>
  activeCall.value?.phase === 'ended' ? undefined : activeCall.value?.conversation,
);

effect(() => {
  const calls = ringing.value.flatMap(({ conversation_id: conversation = 0, call_id: id = 0, video = false }) => {
    const state = ongoingCalls.value.get(conversation);
    const rings =
      state?.call_id === id &&
      state.participants?.some((p) => p.user_id === me.value && p.state === 'RINGING') &&
      silenced.value.get(conversation) !== id &&
      conversation !== busyIn.value; // Both sides called at once, and Join will answer.
    return rings ? [{ conversation, id, video, caller: state.caller_id! }] : [];
  });
  incomingCalls.value = busyIn.value ? [] : calls;
  if (!busyIn.value) return;
  for (const { conversation, id } of calls) {
    silence(conversation, id);
    void leave(conversation, id, 'BUSY');
  }
});

// Ringing also stops while the server is unreachable.
effect(() => {
  const timers = ringing.value.map((c) =>
    setTimeout(silence, toDeviceDelay(c.expires_at! - serverNow()), c.conversation_id, c.call_id),
  );
  return () => timers.forEach(clearTimeout);
});

/** playsRingtone is true in one of the tabs that show an incoming call. */
export const playsRingtone = signal(false);

/** Browsers may block sound in a tab that the user has not touched, so such a tab lets others go first. In ms. */
const untouchedTabDelay = 1500;

const rings = computed(() => incomingCalls.value.length > 0);

effect(() => {
  if (!rings.value) return;
  const stop = new AbortController();
  const play = async () => {
    if (stop.signal.aborted) return;
    playsRingtone.value = true;
    await new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
  };
  setTimeout(
    () => navigator.locks?.request('kith-ringtone', play) ?? play(),
    navigator.userActivation?.hasBeenActive ? 0 : untouchedTabDelay,
  );
  return () => {
    playsRingtone.value = false;
    stop.abort();
  };
});
