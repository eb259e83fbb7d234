// Starts, answers and ends calls. No action throws: `activeCall` reports the result.

import { computed, effect } from '@preact/signals';
import { randomId } from '../../api/session.ts';
import { call, closeCode, type KithError } from '../../api/socket.ts';
import type { CallState, JoinCallRequest } from '@kith/sdk/types';
import { deviceState } from '../../store/encryption.ts';
import { me } from '../../store/state.ts';
import { closeDevices, openDevices, setCamera } from './devices.ts';
import { applyState, busyIn, silence } from './incoming.ts';
import { JoinedCall, type Report } from './joined-call.ts';
import { leave, withRetries } from './requests.ts';
import { activeCall, incomingCalls, localMedia, ongoingCalls, type EndReason } from './state.ts';
import { mustVerify } from './verification.ts';

export { playsRingtone } from './incoming.ts';

/** In a mesh, a device encodes and uploads its video once for each peer. */
const maxMeshVideoPeers = 3;

export const canSendVideo = computed(
  () => activeCall.value?.state?.topology === 'SFU' || (activeCall.value?.peers.length ?? 0) <= maxMeshVideoPeers,
);

/** startCall calls a conversation, or joins its current call. `ring` selects members of a group. */
export const startCall = (conversation: number, video: boolean, ring?: string[]) =>
  begin({ conversation_id: conversation, video, ring });

/** answerCall joins a call, whether or not it rings. Without a microphone, the user only listens. */
export const answerCall = (conversation: number, id: number, video: boolean) =>
  begin({ conversation_id: conversation, call_id: id, video });

export function declineCall(conversation: number, id: number) {
  silence(conversation, id);
  void leave(conversation, id, 'DECLINE');
}

let reportCurrent: Report | undefined;

export const hangUp = () => reportCurrent?.({ end: 'hung_up' });

/** dismissCall clears an ended call. */
export function dismissCall() {
  if (!busyIn.value) activeCall.value = undefined;
}

/** Resolves when this tab has left its last call. A late Leave could otherwise undo the next Join. */
let left: Promise<unknown> = Promise.resolve();

/** How long signing out waits for Calls.Leave, in ms. */
const signOutTimeout = 2000;

/** hangUpBeforeSignOut leaves the call while the device can still make requests. */
export function hangUpBeforeSignOut() {
  hangUp();
  return Promise.race([left, new Promise((resolve) => setTimeout(resolve, signOutTimeout))]);
}

function begin(request: JoinCallRequest) {
  if (busyIn.value) return;
  const { conversation_id: conversation, video = false } = request;
  const incoming = incomingCalls.value.find((c) => c.conversation === conversation);
  const ended = new AbortController();
  const report: Report = (change) => {
    if (ended.signal.aborted) return;
    if (change.end) {
      ended.abort(change.end);
      closeDevices();
    }
    activeCall.value = { ...activeCall.value!, ...change, ...(change.end && { phase: 'ended', peers: [] }) };
  };
  reportCurrent = report;
  if (incoming) silence(conversation, incoming.id);
  activeCall.value = { conversation, video, phase: 'starting', peers: [] };
  if (!navigator.mediaDevices || !navigator.locks || !globalThis.RTCPeerConnection)
    return report({ end: 'unsupported' });
  const needsLinking = (state: CallState) => deviceState.value === 'locked' && mustVerify(conversation, state);
  if (needsLinking(ongoingCalls.value.get(conversation) ?? {})) return report(unlinked); // Linked devices keep ringing.

  const finished = new Promise<void>((resolve) => ended.signal.addEventListener('abort', () => resolve()));
  const run = async () => {
    const isAnswer = Boolean(request.call_id || incoming);
    // The permission prompt can stay open after the user hangs up.
    if (ended.signal.aborted || !(await Promise.race([openDevices(video, isAnswer), finished]))) {
      report({ end: 'no_microphone' });
      return incoming && leave(conversation, incoming.id, 'DECLINE');
    }
    const request_id = randomId();
    const { call: state, participant_id } = await withRetries(() => call('Calls.Join', { ...request, request_id }));
    applyState(conversation, state!);
    if (needsLinking(state!)) report(unlinked);
    if (!ended.signal.aborted) new JoinedCall(conversation, state!, participant_id!, ended.signal, report).start();
    await finished;
    await leave(conversation, state!.call_id!, failures.includes(ended.signal.reason) ? 'FAILED' : 'HANG_UP');
  };
  // Tabs share a device, so the server cannot tell them apart.
  left = left
    .then(() =>
      navigator.locks.request(`kith-call ${me.value}`, { ifAvailable: true }, (lock) =>
        lock ? run() : report({ end: 'other_tab' }),
      ),
    )
    .catch(({ reason = '', message }: KithError) => report({ end: joinErrors[reason] ?? 'refused', error: message }));
}

const unlinked = { end: 'unverified', verificationFailure: 'device_locked' } as const;

const failures: EndReason[] = ['failed', 'unverified', 'refused'];

const joinErrors: Record<string, EndReason> = { call_ended: 'ended', answered_elsewhere: 'answered_elsewhere' };

effect(() => {
  if (!canSendVideo.value && localMedia.value.video) void setCamera(false);
});

// The sign-in screen replaces the call screen, so the microphone must not stay on.
closeCode.subscribe((code) => code && hangUp());
