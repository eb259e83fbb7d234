// Runs the call engine as Ann, with a fake server, clock and browser.

import { signal } from '@preact/signals';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { CallParticipant, CallState } from '@kith/sdk/types';
import type { SecureChannelOptions } from './verification.ts';

const [direct, group] = [1, 2];
const hour = 3_600_000;

let state: CallState;
let server: Record<string, () => unknown>;
let requests: [string, { reason?: string; body?: string; n?: number; to?: number; request_id?: string }][];
let tracks: { kind: string; enabled: boolean; live: boolean; onended?(): void }[];
let connections: FakeConnection[];
let secure: SecureChannelOptions[];
let lockIsFree: boolean;

class FakeConnection {
  connectionState = 'new';
  signalingState = 'stable';
  onconnectionstatechange?: () => void;
  onicecandidate?: (event: object) => void;
  setConfiguration = vi.fn();
  setRemoteDescription = vi.fn();
  createOffer = vi.fn(() => ({ sdp: 'offer' }));
  getTransceivers = () => [];
  constructor() {
    connections.push(this);
  }
  addTransceiver() {}
  getConfiguration() {}
  setLocalDescription() {}
  close() {
    this.signalingState = 'closed';
  }
  becomes(connectionState: string) {
    this.connectionState = connectionState;
    this.onconnectionstatechange!();
  }
}

async function capture(constraints: MediaStreamConstraints) {
  const opened = Object.keys(constraints).map((kind) => ({
    kind,
    enabled: true,
    live: true,
    stop() {
      this.live = false;
    },
  }));
  tracks.push(...opened);
  return { getTracks: () => opened, getAudioTracks: () => [opened[0]], getVideoTracks: () => [opened[1]] };
}
const getUserMedia = vi.fn(capture);

async function call(method: string, request: (typeof requests)[0][1]) {
  requests.push([method, request]);
  if (request.n) receive(request.to!, 0, { ack: request.n });
  return server[method]?.() ?? {};
}

const listeners = new Set<(event: object) => void>();
const closeCode = signal(0);
vi.doMock('../../api/socket.ts', () => ({ call, closeCode, connected: signal(true) }));
vi.doMock('../../api/http.ts', () => ({ httpCall: call }));
vi.doMock('../../store/encryption.ts', () => ({ deviceState: signal('ready') }));
vi.doMock('../../store/state.ts', () => ({ me: signal('ann'), dialogs: signal(new Map([[direct, { peer: 'bob' }]])) }));
vi.doMock('../../store/sync.ts', () => ({
  onEvent(listener: (event: object) => void) {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
}));
vi.doMock('./verification.ts', () => ({
  SecureChannel: class {
    constructor(options: SecureChannelOptions) {
      secure.push(options);
    }
    check = (sdp: string) => sdp !== 'altered';
    announce() {}
    close() {}
  },
}));
vi.stubGlobal('RTCPeerConnection', FakeConnection);
vi.stubGlobal('addEventListener', () => {});
vi.stubGlobal('navigator', {
  mediaDevices: Object.assign(new EventTarget(), {
    getUserMedia,
    getDisplayMedia: capture,
    enumerateDevices: async () => [],
  }),
  locks: { request: (_: string, ...rest: ((lock: boolean) => unknown)[]) => rest.at(-1)!(lockIsFree) },
});
const { answerCall, hangUp, startCall } = await import('./actions.ts');
const { chooseDevice, setMuted, shareScreen } = await import('./devices.ts');
const { applyState, setRinging } = await import('./incoming.ts');
const { activeCall, deviceProblem, incomingCalls, localMedia } = await import('./state.ts');
vi.useFakeTimers();

const wait = (ms = 100) => vi.advanceTimersByTimeAsync(ms);
const slowly = <T>(result: () => T) => new Promise((resolve) => setTimeout(resolve, 1000)).then(result);
const sent = (method: string) => requests.flatMap(([m, request]) => (m === method ? request : []));
const leaves = () => sent('Calls.Leave').map((r) => r.reason);
const status = () => activeCall.value?.end ?? activeCall.value?.phase;

/** Ann's participant ID. She makes offers to lower IDs. */
const self = 5;
const joined = (...ids: number[]) =>
  [self, ...ids].map(
    (id): CallParticipant => ({ user_id: id === self ? 'ann' : 'bob', state: 'JOINED', participant_id: id }),
  );

function change(fields: CallState) {
  state = { ...state, ...fields, version: state.version! + 1 };
  applyState(activeCall.value!.conversation, state);
  return wait();
}

function receive(from: number, n: number, content: object) {
  const body = { call_id: state.call_id, from, to: self, n, body: JSON.stringify(content) };
  for (const listener of listeners)
    listener({ type: 'CallSignaled', conversation: activeCall.value!.conversation, body });
}

function bobAnswers(n: number, sdp = 'answer') {
  receive(1, n, { messages: [{ type: 'answer', sdp }] });
  return wait();
}

async function join(conversation: number, ...peers: number[]) {
  state.participants = joined(...peers);
  startCall(conversation, true);
  await wait();
}

async function connect() {
  await join(direct, 1);
  await bobAnswers(1);
  connections[0]!.becomes('connected');
  return connections[0]!;
}

function ring(conversation_id: number) {
  applyState(conversation_id, { ...state, version: 0, participants: [{ user_id: 'ann', state: 'RINGING' }] });
  return setRinging([{ conversation_id, call_id: state.call_id, expires_at: Date.now() + 45_000 }]);
}

beforeEach(() => {
  [requests, tracks, connections, secure, lockIsFree, closeCode.value] = [[], [], [], [], true, 0];
  state = { call_id: Date.now(), started_at: Date.now(), version: 1, relay_only: true, participants: joined() };
  getUserMedia.mockImplementation(capture);
  server = {
    'Calls.Join': () => ({ call: state, participant_id: self }),
    'Calls.Stay': () => ({ call: state }),
    'Calls.Servers': () => ({ expires_at: Date.now() + 4 * hour, relay_version: state.relay_version }),
  };
});

// However a call ends, it must release everything.
afterEach(async () => {
  hangUp();
  await setRinging();
  await wait(5000);
  expect(tracks.filter((t) => t.live)).toEqual([]);
  expect(connections.filter((c) => c.signalingState !== 'closed')).toEqual([]);
  expect(vi.getTimerCount()).toBe(0);
});

test('without a microphone, no one is called', async () => {
  getUserMedia.mockRejectedValue({ name: 'NotFoundError' });
  await join(direct);
  expect([status(), deviceProblem.value?.cause, requests]).toEqual(['no_microphone', 'missing', []]);
});

test('without a microphone, an answer joins muted, and unmuting tries the microphone again', async () => {
  getUserMedia.mockImplementation((c) => (c.audio ? Promise.reject({ name: 'NotFoundError' }) : capture(c)));
  await ring(direct);
  answerCall(direct, state.call_id!, true);
  await wait();
  await setMuted(false);
  expect([sent('Calls.Join').length, leaves()]).toEqual([1, []]);
  expect(localMedia.value).toMatchObject({ muted: true, camera: true });
  expect(deviceProblem.value).toEqual({ device: 'microphone', cause: 'missing' });
  getUserMedia.mockImplementation(capture);
  await setMuted(false);
  expect(localMedia.value).toMatchObject({ muted: false, audio: { live: true, enabled: true } });
  expect(deviceProblem.value).toBeUndefined();
});

test('without a camera, a video call continues with voice', async () => {
  getUserMedia.mockImplementation((c) => (c.video ? Promise.reject({ name: 'NotAllowedError' }) : capture(c)));
  await join(direct);
  expect([status(), deviceProblem.value]).toEqual(['ringing', { device: 'camera', cause: 'denied' }]);
});

test.each([true, false])('hanging up at the permission prompt declines: video %s', async (video) => {
  getUserMedia.mockImplementation(async (c) => slowly(() => capture(c)));
  await ring(direct);
  answerCall(direct, state.call_id!, video);
  await wait();
  hangUp();
  await wait(2000);
  expect([status(), leaves(), sent('Calls.Join')]).toEqual(['hung_up', ['DECLINE'], []]);
});

test('hanging up during Join leaves before the next call joins', async () => {
  const reply = server['Calls.Join']!;
  server['Calls.Join'] = () => slowly(reply);
  await join(direct);
  hangUp();
  await join(direct);
  await wait(3000);
  expect(requests.map(([method]) => method)).toEqual(['Calls.Join', 'Calls.Leave', 'Calls.Join']);
});

test('a lost Join is repeated with the same request ID', async () => {
  server['Calls.Join'] = vi.fn(server['Calls.Join']!).mockRejectedValueOnce({ retryable: true });
  await join(direct);
  await wait(2000);
  const [first, second] = sent('Calls.Join');
  expect([status(), second]).toEqual(['ringing', first]);
});

test.each([
  ['call_ended', 'ended'],
  ['answered_elsewhere', 'answered_elsewhere'],
  ['call_full', 'refused'],
])('Join fails with %s', async (reason, end) => {
  server['Calls.Join'] = () => Promise.reject({ reason });
  await join(direct);
  expect([status(), leaves()]).toEqual([end, []]);
});

test('an end that overtakes the reply to Join is not undone', async () => {
  applyState(direct, { ...state, version: 2, outcome: 'BUSY' });
  await join(direct);
  expect(status()).toBe('busy');
});

test('a second tab cannot join', async () => {
  lockIsFree = false;
  await join(direct);
  expect([status(), requests]).toEqual(['other_tab', []]);
});

test('ringing stops without the server', async () => {
  await ring(direct);
  await wait(44_000);
  expect(incomingCalls.value).toHaveLength(1);
  await wait(1000);
  expect(incomingCalls.value).toEqual([]);
});

test.each([
  ['another conversation is busy', group, ['BUSY']],
  ['the same conversation is answered', direct, []],
])('while calling, a call from %s', async (_, conversation, want) => {
  startCall(direct, false);
  await ring(conversation);
  expect([incomingCalls.value, leaves()]).toEqual([[], want]);
});

test.each([
  [{ reason: 'call_ended' }, 20_000, 'no_answer'],
  [{ reason: 'not_in_call' }, 20_000, 'ended'],
  [{ retryable: true }, 40_000, 'ringing'],
  [{ retryable: true }, 60_000, 'failed'],
])('heartbeats fail with %o for %i ms', async (error, ms, want) => {
  server['Calls.Stay'] = () => Promise.reject(error);
  await join(direct);
  await wait(ms);
  expect(status()).toBe(want);
});

test('a signal from an unknown participant refreshes the state', async () => {
  await join(direct);
  state = { ...state, version: 2, participants: joined(6) };
  receive(6, 1, {});
  await wait();
  expect(status()).toBe('connecting');
});

test('signing out hangs up', async () => {
  await connect();
  closeCode.value = 4502;
  expect(status()).toBe('hung_up');
});

test('a lost connection restarts ICE, and fails if that does not help', async () => {
  const connection = await connect();
  connection.becomes('disconnected');
  await wait(3000);
  expect([status(), sent('Calls.Servers').length]).toEqual(['reconnecting', 2]);
  await bobAnswers(2);
  await wait(45_000);
  expect(connection.createOffer).toHaveBeenCalledTimes(3);
  expect([status(), leaves()]).toEqual(['failed', ['FAILED']]);
});

test('ICE restarts before the credentials expire, and when the relay changes', async () => {
  const { createOffer } = await connect();
  await wait(3.5 * hour);
  await change({ relay_version: 2 });
  expect(createOffer).toHaveBeenCalledTimes(2); // The second offer is still unanswered.
  await bobAnswers(2);
  await bobAnswers(3);
  expect(createOffer).toHaveBeenCalledTimes(3);
  expect(status()).toBe('connected');
});

test('a relayed call does not disclose the related address', async () => {
  const connection = await connect();
  connection.onicecandidate!({ candidate: { candidate: 'typ relay raddr 203.0.113.7 rport 4000' } });
  await wait();
  expect(sent('Calls.Signal').at(-1)!.body).toContain('"typ relay raddr 0.0.0.0 rport 9"');
});

test('a description that fails verification is not applied', async () => {
  await join(direct, 1);
  await bobAnswers(1, 'altered');
  expect(connections[0]!.setRemoteDescription).not.toHaveBeenCalled();
  secure[0]!.failed('mismatch');
  await wait();
  expect([status(), leaves()]).toEqual(['unverified', ['FAILED']]);
});

test('an unverified newcomer is disconnected without ending a group call', async () => {
  await join(group, 6);
  secure[0]!.failed('mismatch');
  await change({ participants: joined(6, 7) });
  connections[1]!.becomes('connected');
  expect([status(), connections[0]!.signalingState]).toEqual(['connected', 'closed']);
});

test('the fifth participant of a mesh turns video off', async () => {
  await join(group, 1, 2, 3);
  expect(localMedia.value.camera).toBe(true);
  await change({ participants: joined(1, 2, 3, 6) });
  expect(localMedia.value.video).toBeUndefined();
});

test('a microphone stays muted when it is changed or unplugged', async () => {
  await connect();
  setMuted(true);
  await chooseDevice('audioinput', 'headset');
  getUserMedia.mockRejectedValueOnce({ name: 'OverconstrainedError' });
  tracks[2]!.onended!();
  await wait();
  expect(localMedia.value.audio).toBe(tracks[3]);
  expect(tracks[3]).toMatchObject({ live: true, enabled: false });
});

test('the camera resumes when the browser stops screen sharing', async () => {
  await connect();
  await shareScreen(true);
  expect(localMedia.value).toMatchObject({ camera: false, screen: true });
  tracks.at(-1)!.onended!();
  await wait();
  expect(localMedia.value).toMatchObject({ camera: true, screen: false });
});
