// Authenticates a call's participants with Olm, so that the server cannot intercept the call. See "Calls" in
// docs/encryption-protocol.md.
//
// The Olm messages travel in the call's signaling, because the mailbox would store them and would need admission rules for
// unencrypted conversations.

import type { KithError } from '../../api/socket.ts';
import type { CallParticipant, CallState } from '@kith/sdk/types';
import type { CallMessage, Device } from '@kith/sdk/encryption/engine/api';
import { deviceState, engine } from '../../store/encryption.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { dialogs } from '../../store/state.ts';

/** verificationTimeout limits the wait for a peer that must be verified, in ms. */
export const verificationTimeout = 45_000;

/** retryDelay is the pause after a temporary failure of the encryption engine, in ms. */
const retryDelay = 1000;

const temporaryCodes = /^(offline|exhausted|overloaded|unknown)$/;

/** A SecureSignal is a signal body of this protocol. A `hello` has no fields if its device cannot use Olm. */
export type SecureSignal = { type: 'hello'; address?: string; nonce?: string } | { type: 'olm'; envelope: string };

export type VerificationFailure =
  | 'mismatch' // Someone has tampered with the call.
  | 'identity_changed' // The user must accept the peer's new safety number.
  | 'device_locked' // The user must link this device.
  | 'unverifiable'; // The peer's device is not linked, or did not answer.

export interface SecureChannelOptions {
  conversation: number;
  call: CallState;
  /** This device's participant ID. */
  self: number;
  peer: CallParticipant;
  /** Sends a signal to the peer, reliably and in order. */
  signal(signal: SecureSignal): void;
  verified(): void;
  /** The connection to the peer must be closed. */
  failed(why: VerificationFailure): void;
  /** Receives what the peer passed to `send`. */
  message?(data: unknown): void;
}

/** mustVerify does not rely on the server for a conversation that this device knows to be encrypted. */
export const mustVerify = (conversation: number, call: CallState) =>
  Boolean(call.verification_required) || call.topology === 'SFU' || isEncrypted(conversation);

/** fingerprintsOf returns every line that a lenient SDP parser could take for a fingerprint. */
const fingerprintsOf = (sdp: string) =>
  [...new Set(sdp.split(/\r?\n/).filter((line) => /fingerprint/i.test(line)))].sort();

function deferred<T>() {
  let resolve!: (value: T) => void;
  const promise = new Promise<T>((r) => (resolve = r));
  return { promise, resolve };
}

/** SecureChannel is an encrypted, authenticated and ordered channel to one participant. */
export class SecureChannel {
  readonly #options: SecureChannelOptions;
  readonly #required: boolean;
  readonly #nonce = globalThis.crypto.randomUUID?.(); // Missing outside a secure context, as is Olm.
  readonly #hello = deferred<{ address?: string; nonce?: string }>();
  /** Resolves once the peer has sent its fingerprints over Olm, or the channel has closed. */
  readonly #settled = deferred<void>();
  readonly #timer?: ReturnType<typeof setTimeout>;
  #queue: Promise<void> = Promise.resolve();
  #peer!: { device: Device; nonce: string };
  /** `unverified` means that the call continues without Olm. */
  #state: 'verifying' | 'verified' | 'unverified' | 'closed' = 'verifying';
  /** The peer's first fingerprints, from a description or from Olm. All later ones must be the same. */
  #fingerprints?: string;
  #announced = false;
  #sent = 0;
  #received = 0;

  constructor(options: SecureChannelOptions) {
    this.#options = options;
    this.#required = mustVerify(options.conversation, options.call);
    if (this.#required) this.#timer = setTimeout(() => this.#fail('unverifiable'), verificationTimeout);
    this.#enqueue(() => this.#handshake());
  }

  /** receive takes a signal from the peer. It must not wait for a pending `check`, which depends on it. */
  receive(signal: SecureSignal) {
    if (signal.type === 'hello') this.#hello.resolve(signal);
    else this.#enqueue(() => this.#decrypt(signal.envelope));
  }

  /** announce sends the fingerprints of a local description. They must stay the same for this channel. */
  announce(sdp: string) {
    if (!this.#announced) this.#enqueue(() => this.#encrypt({ fingerprints: fingerprintsOf(sdp) }));
    this.#announced = true;
  }

  /**
   * check reports whether a remote description may be applied. If verification is required, it waits for the
   * peer's fingerprints. Otherwise, they are compared when they arrive.
   */
  async check(sdp: string): Promise<boolean> {
    this.#compare(fingerprintsOf(sdp));
    if (this.#required) await this.#settled.promise;
    return this.#state !== 'closed';
  }

  /** send sends JSON data that only the peer's device can read. */
  send(data: object) {
    this.#enqueue(() => this.#encrypt({ data }));
  }

  close() {
    this.#state = 'closed';
    clearTimeout(this.#timer);
    this.#settled.resolve();
  }

  get #active() {
    return this.#state === 'verifying' || this.#state === 'verified';
  }

  #fail(why: VerificationFailure) {
    if (this.#state === 'closed') return;
    if (why !== 'mismatch' && !this.#required) return void (this.#state = 'unverified');
    this.close();
    this.#options.failed(why);
  }

  #enqueue(work: () => Promise<void>) {
    this.#queue = this.#queue
      .then(() => (this.#active ? work() : undefined))
      .catch(({ reason }: KithError) =>
        this.#fail(reason === 'identity_changed' || reason === 'device_locked' ? reason : 'unverifiable'),
      );
  }

  /** retry calls the engine once it has started, and again after temporary failures. */
  async #retry<T>(work: () => Promise<T>): Promise<T> {
    while (this.#active && deviceState.value !== 'unavailable') {
      try {
        if (deviceState.value !== 'starting') return await work();
      } catch (error) {
        if (!temporaryCodes.test((error as KithError).code)) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, retryDelay));
    }
    throw new Error('Olm is unavailable');
  }

  #signal(signal: SecureSignal) {
    if (this.#active) this.#options.signal(signal);
  }

  async #handshake() {
    const { conversation, peer } = this.#options;
    const shown = dialogs.value.get(conversation)?.peer;
    if (shown && shown !== peer.user_id) return this.#fail('mismatch');
    try {
      this.#signal({ type: 'hello', address: await this.#retry(() => engine.address()), nonce: this.#nonce });
    } catch (error) {
      this.#signal({ type: 'hello' });
      throw error;
    }
    const { address, nonce } = await this.#hello.promise;
    if (typeof address !== 'string' || typeof nonce !== 'string') return this.#fail('unverifiable');
    this.#peer = { nonce, device: await this.#retry(() => engine.callDevice(conversation, peer.user_id!, address)) };
  }

  async #encrypt(fields: Pick<CallMessage, 'fingerprints' | 'data'>) {
    const { conversation, call, self } = this.#options;
    const { device, nonce } = this.#peer;
    const header = { conversation_id: conversation, call_id: call.call_id!, from: self, nonce, n: ++this.#sent };
    const envelope = await this.#retry(() => engine.encryptForCall(device, { ...header, ...fields }));
    this.#signal({ type: 'olm', envelope });
  }

  async #decrypt(envelope: string) {
    const { conversation, call, peer } = this.#options;
    const message = await this.#retry(() => engine.decryptFromCall(this.#peer.device, envelope));
    const expected =
      message.conversation_id === conversation &&
      message.call_id === call.call_id &&
      message.from === peer.participant_id &&
      message.nonce === this.#nonce &&
      message.n === ++this.#received;
    if (!expected) return this.#fail('mismatch');
    if (message.fingerprints) {
      this.#compare(message.fingerprints);
      this.#settled.resolve();
    }
    if (this.#state === 'verifying' && (message.fingerprints || call.topology === 'SFU')) {
      this.#state = 'verified';
      clearTimeout(this.#timer);
      this.#options.verified();
    }
    if (this.#active && message.data) this.#options.message?.(message.data);
  }

  #compare(lines: string[]) {
    const fingerprints = JSON.stringify(lines);
    this.#fingerprints ??= fingerprints;
    if (!lines.length || fingerprints !== this.#fingerprints) this.#fail('mismatch');
  }
}
