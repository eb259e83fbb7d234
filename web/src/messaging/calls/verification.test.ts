import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { CallState } from '@kith/sdk/types';
import { deviceState, engine } from '../../store/encryption.ts';
import { SecureChannel, verificationTimeout, type SecureSignal } from './verification.ts';

const [plainGroup, encryptedGroup, directWithCat] = [1, 2, 3];

// Envelopes are plain JSON here. The browser tests use Olm.
vi.mock('../../store/encryption.ts', () => ({
  deviceState: {},
  engine: {
    address: vi.fn(async () => 'age1'),
    callDevice: vi.fn(async () => ({})),
    encryptForCall: async (_: unknown, message: object) => JSON.stringify(message),
    decryptFromCall: async (_: unknown, envelope: string) => JSON.parse(envelope),
  },
}));
vi.mock('../../store/encrypted.ts', () => ({ isEncrypted: (id: number) => id === 2 }));
vi.mock('../../store/state.ts', () => ({ dialogs: { value: new Map([[3, { peer: 'cat' }]]) } }));

beforeEach(() => {
  vi.useFakeTimers();
  deviceState.value = 'ready';
});
afterEach(() => void vi.useRealTimers());

const sdp = 'v=0\r\nm=audio\r\na=fingerprint:sha-256 AA\r\nm=video\r\na=fingerprint:sha-256 AA\r\n';
const settle = () => vi.advanceTimersByTimeAsync(0);

/** connect returns both ends of a channel, and their callbacks so far. `server` can change Bob's signals. */
function connect(conversation: number, call: CallState = {}, server = (signal: SecureSignal) => [signal]) {
  const end = (self: number, user_id: string, signal: (signal: SecureSignal) => void) => {
    const log: unknown[] = [];
    const channel = new SecureChannel({
      conversation,
      call: { call_id: 9, ...call },
      self,
      peer: { user_id, participant_id: 3 - self },
      signal,
      verified: () => log.push('verified'),
      failed: (why) => log.push(why),
      message: (data) => log.push(data),
    });
    return Object.assign(channel, { log });
  };
  const ann = end(1, 'bob', (signal): void => bob.receive(signal));
  const bob = end(2, 'ann', (signal): void => {
    for (const forwarded of server(signal)) ann.receive(forwarded);
  });
  return { ann, bob };
}

test.each([
  ['the server requires it', plainGroup, { verification_required: true }],
  ['the chat is encrypted', encryptedGroup, {}],
])('a description waits for verification if %s', async (_, conversation, call) => {
  const { ann, bob } = connect(conversation, call);
  void ann.check(sdp).then((ok) => ann.log.push(ok));
  bob.send({ early: true });
  await settle();
  expect(ann.log.splice(0)).toEqual([{ early: true }]);
  bob.announce(sdp);
  await vi.advanceTimersByTimeAsync(verificationTimeout);
  expect(ann.log).toEqual(['verified', true]);
});

test.each([
  ['replaced', sdp.replaceAll('AA', 'BB')],
  ['replaced in one section', sdp.replace(/AA\r\n$/, 'BB\r\n')],
  ['added in another spelling', `${sdp}a=FingerPrint sha-512 BB\n`],
  ['missing', 'v=0\r\n'],
])('a fingerprint that is %s is a mismatch, also in a later description', async (_, altered) => {
  for (const later of [false, true]) {
    const { ann, bob } = connect(encryptedGroup);
    bob.announce(sdp);
    if (later) expect(await ann.check(sdp)).toBe(true);
    expect(await ann.check(altered)).toBe(false);
    expect(ann.log).toEqual(later ? ['verified', 'mismatch'] : ['mismatch']);
  }
});

test('optional verification does not delay the call, but a mismatch ends it', async () => {
  const { ann, bob } = connect(plainGroup);
  expect(await ann.check(sdp.replaceAll('AA', 'BB'))).toBe(true);
  bob.announce(sdp);
  await settle();
  expect(ann.log).toEqual(['mismatch']);
});

test.each<[string, (signal: SecureSignal) => SecureSignal[]]>([
  ['drops the signals', () => []],
  ['claims that the peer has no keys', () => [{ type: 'hello' }]],
  ['damages the envelope', (signal) => [{ ...signal, envelope: '?' } as SecureSignal]],
])('if the server %s, only an unencrypted chat connects', async (_, server) => {
  for (const conversation of [plainGroup, encryptedGroup]) {
    const { ann, bob } = connect(conversation, {}, server);
    bob.announce(sdp);
    void ann.check(sdp).then((ok) => ann.log.push(ok));
    await vi.advanceTimersByTimeAsync(verificationTimeout);
    expect(ann.log).toEqual(conversation === plainGroup ? [true] : ['unverifiable', false]);
  }
});

test.each([{ conversation_id: 5 }, { call_id: 8 }, { from: 4 }, { nonce: 'old' }, { n: 2 }])(
  'a message with %j is rejected',
  async (fields) => {
    const change = (envelope: string) => JSON.stringify({ ...JSON.parse(envelope), ...fields });
    const { ann, bob } = connect(plainGroup, {}, (s) => [
      s.type === 'olm' ? { ...s, envelope: change(s.envelope) } : s,
    ]);
    bob.send({ key: 1 });
    await settle();
    expect(ann.log).toEqual(['mismatch']);
  },
);

test('a third user cannot take part in a direct call', async () => {
  const { ann } = connect(directWithCat);
  await settle();
  expect(ann.log).toEqual(['mismatch']);
});

test('a locked device fails at once on both ends', async () => {
  vi.mocked(engine.address).mockRejectedValueOnce({ code: 'blocked', reason: 'device_locked' });
  const { ann, bob } = connect(encryptedGroup);
  await settle();
  expect([ann.log, bob.log]).toEqual([['device_locked'], ['unverifiable']]);
});

test('data arrives in order after a slow start and a lost connection', async () => {
  deviceState.value = 'starting';
  vi.mocked(engine.callDevice).mockRejectedValueOnce({ code: 'offline' });
  const { ann, bob } = connect(plainGroup, { topology: 'SFU' });
  bob.send({ key: 1 });
  bob.send({ key: 2 });
  await settle();
  deviceState.value = 'ready';
  await vi.advanceTimersByTimeAsync(verificationTimeout);
  expect(ann.log).toEqual(['verified', { key: 1 }, { key: 2 }]);
});
