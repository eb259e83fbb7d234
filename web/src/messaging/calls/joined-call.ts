// A call from Join to its end: follows the server's state, sends heartbeats, and connects the transport to each peer.

import { httpCall } from '../../api/http.ts';
import { call, connected, type KithError } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { CallParticipant, CallServersResponse, CallState } from '@kith/sdk/types';
import { dialogs } from '../../store/state.ts';
import { onEvent, type SyncEvent } from '../../store/sync.ts';
import { toDeviceDelay } from '../../store/time.ts';
import { applyState, latestCalls, markEnded } from './incoming.ts';
import { openMesh } from './mesh.ts';
import { leaveOnUnload, withRetries } from './requests.ts';
import { SignalingChannel } from './signaling.ts';
import { localMedia, type ActiveCall, type EndReason, type Peer, type PeerFailure } from './state.ts';
import type { CallContext, MeshSignal, Transport } from './transport.ts';
import { SecureChannel, type SecureSignal } from './verification.ts';

/** Report updates `activeCall`. A change with `end` ends the call, and later changes are ignored. */
export type Report = (change: Partial<ActiveCall>) => void;

/** The heartbeat's interval, and the silence after which the server removes a device, in ms. */
const heartbeat = { interval: 20_000, timeout: 60_000 };

/** How long a peer may take to connect or reconnect, in ms. */
const connectTimeout = 45_000;

const outcomes: Record<string, EndReason> = {
  MISSED: 'no_answer',
  DECLINED: 'declined',
  BUSY: 'busy',
  FAILED: 'failed',
};

interface Link {
  peer: Peer;
  signaling: SignalingChannel<MeshSignal | SecureSignal>;
  secure: SecureChannel;
  /** Runs while the peer is not connected. */
  timeout?: ReturnType<typeof setTimeout>;
}

async function openTransport(context: CallContext): Promise<Transport> {
  if (context.state().topology === 'SFU') return (await import('./sfu.ts')).openSfu(context);
  return openMesh(context);
}

const hasFailed = (peer: Peer) => peer.connection === 'failed' || peer.connection === 'unverified';

export class JoinedCall implements CallContext {
  readonly conversation: number;
  readonly callId: number;
  readonly self: number;
  readonly ended: AbortSignal;
  readonly #report: Report;
  readonly #ids: { conversation_id: number; call_id: number };
  readonly #links = new Map<number, Link>();
  #state: CallState;
  #transport?: Transport;
  #servers?: Promise<CallServersResponse>;
  #connectedAt?: number;
  #lastHeartbeat = Date.now();

  constructor(conversation: number, state: CallState, self: number, ended: AbortSignal, report: Report) {
    this.conversation = conversation;
    this.callId = state.call_id!;
    this.self = self;
    this.ended = ended;
    this.#report = report;
    this.#state = state;
    this.#ids = { conversation_id: conversation, call_id: this.callId };
  }

  start() {
    const timer = setInterval(this.#stay, toDeviceDelay(heartbeat.interval));
    this.#onEnd(() => {
      clearInterval(timer);
      for (const link of this.#links.values()) closeLink(link);
      this.#links.clear();
    });
    const unload = () => {
      leaveOnUnload(this.conversation, this.callId);
      this.#report({ end: 'hung_up' });
    };
    addEventListener('pagehide', unload, { signal: this.ended });
    openTransport(this)
      .then((transport) => {
        if (this.ended.aborted) return;
        this.#transport = transport;
        this.#onEnd(onEvent((event) => this.#handle(event)));
        this.#onEnd(localMedia.subscribe((media) => transport.setMedia(media)));
        this.#onEnd(latestCalls.subscribe((calls) => this.#apply(calls.get(this.conversation)!)));
      })
      .catch(() => this.fail('failed'));
  }

  state = () => this.#state;
  peers = () => [...this.#links.values()].map((link) => link.peer);
  fail = (end: PeerFailure) => this.#report({ end });
  sendSecret = (to: number, data: object) => this.#links.get(to)?.secure.send(data);
  checkDescription = async (from: number, sdp: string) => (await this.#links.get(from)?.secure.check(sdp)) ?? false;

  signal(to: number, signal: MeshSignal) {
    const link = this.#links.get(to);
    if ('sdp' in signal) link?.secure.announce(signal.sdp);
    link?.signaling.send(signal);
  }

  servers() {
    return (this.#servers ??= withRetries(() => httpCall('Calls.Servers', this.#ids), this.ended)
      .catch((error: KithError) => {
        this.#refused(error);
        throw error;
      })
      .finally(() => {
        this.#servers = undefined;
      }));
  }

  updatePeer(id: number, change: Partial<Peer>) {
    const link = this.#links.get(id);
    if (!link || link.peer.connection === 'unverified') return;
    link.peer = { ...link.peer, ...change };
    if (link.peer.connection === 'unverified') {
      link.peer = { ...link.peer, verified: false, audio: undefined, video: undefined };
      link.secure.close(); // Signaling stays open, so that the peer receives this device's hello.
      this.#transport?.update();
    } else if (link.peer.connection === 'connected') {
      clearTimeout(link.timeout);
      link.timeout = undefined;
      this.#connectedAt ??= Date.now();
    } else link.timeout ??= this.#failLater(id);
    this.#publish();
  }

  #failLater(id: number) {
    return setTimeout(() => this.updatePeer(id, { connection: 'failed' }), connectTimeout);
  }

  #onEnd(release: () => void) {
    if (this.ended.aborted) release();
    else this.ended.addEventListener('abort', () => release());
  }

  #handle(event: SyncEvent) {
    if (event.type === 'Connected') void this.#stay();
    if (event.type === 'DialogLeft' && event.body.conversation_id === this.conversation) void this.#stay();
    if (event.type !== 'CallSignaled' || event.conversation !== this.conversation) return;
    const { call_id, from = 0, to, n = 0, body = '' } = event.body;
    if (call_id !== this.callId || to !== this.self) return;
    const link = this.#links.get(from);
    if (link) link.signaling.receive(n, body);
    else throttled(this.#stay); // A CallChanged was lost. The sender will repeat the signal.
  }

  readonly #stay = async () => {
    try {
      applyState(this.conversation, (await call('Calls.Stay', this.#ids)).call!);
      this.#lastHeartbeat = Date.now();
    } catch (error) {
      if (!(error as KithError).retryable) this.#refused(error as KithError);
      else if (Date.now() - this.#lastHeartbeat >= heartbeat.timeout) this.fail('failed');
    }
  };

  #refused({ reason, message }: KithError) {
    if (reason === 'call_ended') markEnded(this.conversation, this.#state);
    const isOver = reason === 'call_ended' || reason === 'not_in_call';
    this.#report(isOver ? { end: 'ended' } : { end: 'refused', error: message });
  }

  #apply(state: CallState) {
    if (state.call_id !== this.callId) return this.#report({ end: 'ended' });
    this.#state = state;
    const joined = new Map(state.participants?.filter((p) => p.state === 'JOINED').map((p) => [p.participant_id!, p]));
    if (state.outcome || !joined.delete(this.self))
      return this.#report({ state, end: outcomes[state.outcome ?? ''] ?? 'ended' });
    for (const [id, link] of this.#links) {
      if (joined.has(id)) continue;
      closeLink(link);
      this.#links.delete(id);
    }
    for (const [id, participant] of joined) if (!this.#links.has(id)) this.#links.set(id, this.#openLink(participant));
    this.#transport?.update();
    this.#publish();
  }

  #openLink(participant: CallParticipant): Link {
    const id = participant.participant_id!;
    const signaling: Link['signaling'] = new SignalingChannel({
      transmit: (n, body) => {
        if (connected.value) call('Calls.Signal', { ...this.#ids, to: id, n, body }).catch(() => {}); // It is repeated.
      },
      deliver: (message) => {
        if (message.type === 'hello' || message.type === 'olm') secure.receive(message);
        else this.#transport?.receive?.(id, message);
      },
      overflowed: () => this.updatePeer(id, { connection: 'failed' }),
    });
    const secure = new SecureChannel({
      conversation: this.conversation,
      call: this.#state,
      self: this.self,
      peer: participant,
      signal: (message) => signaling.send(message),
      verified: () => this.updatePeer(id, { verified: true }),
      failed: (verificationFailure) => this.updatePeer(id, { connection: 'unverified', verificationFailure }),
      message: (data) => this.#transport?.receiveSecret?.(id, data),
    });
    const sending = { muted: false, camera: false, screen: false };
    const peer: Peer = { id, user: participant.user_id!, connection: 'connecting', verified: false, ...sending };
    return { peer, signaling, secure, timeout: this.#failLater(id) };
  }

  #publish() {
    const peers = this.peers();
    const [first] = peers;
    // In a group, only the later joiner gives up, so that one broken device cannot end the call for the others.
    const isDirect = Boolean(dialogs.value.get(this.conversation)?.peer);
    if (first && peers.every((p) => hasFailed(p) && (isDirect || p.id < this.self)))
      return this.#report({ end: first.connection as PeerFailure, verificationFailure: first.verificationFailure });
    const best = (['connected', 'reconnecting'] as const).find((state) => peers.some((p) => p.connection === state));
    const phase = best ?? (first ? 'connecting' : 'ringing');
    this.#report({ phase, peers, state: this.#state, connectedAt: this.#connectedAt });
  }
}

function closeLink({ signaling, secure, timeout }: Link) {
  clearTimeout(timeout);
  signaling.close();
  secure.close();
}
