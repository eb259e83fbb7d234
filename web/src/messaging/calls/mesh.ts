// The mesh transport: one RTCPeerConnection for each peer.

import { serverNow, toDeviceDelay } from '../../store/time.ts';
import type { LocalMedia } from './state.ts';
import type { CallContext, MeshSignal, Transport } from './transport.ts';

/** Video bitrates in bit/s: to one peer, and to all peers together. */
const maxVideoBitrate = { peer: 1_500_000, total: 1_800_000 };

/** Delays before an ICE restart, in ms. The time for an attempt doubles with each failure. */
const restartDelays = { disconnected: 2000, firstAttempt: 10_000, maxAttempt: 60_000, minRenewal: 60_000 };

/** Credentials are renewed after this share of their lifetime. */
const renewAfter = 0.75;

export function openMesh(context: CallContext): Transport {
  const connections = new Map<number, Connection>();
  let media: LocalMedia = { muted: false, camera: false, screen: false };
  context.ended.addEventListener('abort', () => {
    for (const connection of connections.values()) connection.close();
  });
  return {
    update() {
      const ids = context.peers().flatMap((p) => (p.connection === 'unverified' ? [] : p.id));
      for (const [id, connection] of connections) {
        if (ids.includes(id)) continue;
        connection.close();
        connections.delete(id);
      }
      for (const id of ids) {
        if (connections.has(id)) connections.get(id)!.update();
        else connections.set(id, new Connection(context, id, media));
      }
    },
    setMedia(next) {
      media = next;
      for (const connection of connections.values()) connection.setMedia(media);
    },
    receive: (from, signal) => connections.get(from)?.receive(signal),
  };
}

/**
 * Connection is the link to one peer. Only the later joiner makes offers, so they never collide. Every offer has
 * audio and video, so changing a track needs no negotiation. WebRTC's perfect negotiation would let both sides offer,
 * but needs rollbacks when offers collide.
 */
class Connection {
  readonly #context: CallContext;
  readonly #peer: number;
  readonly #offers: boolean;
  readonly #pc = new RTCPeerConnection({ bundlePolicy: 'max-bundle', iceTransportPolicy: 'relay' });
  #media!: LocalMedia;
  /** Negotiation can wait for the server, so tracks change in a separate queue. */
  readonly #queues = { negotiation: Promise.resolve(), tracks: Promise.resolve() };
  #awaitsAnswer = false;
  #wasConnected = false;
  #relayVersion = 0;
  #attemptTime = restartDelays.firstAttempt;
  #restartTimer?: ReturnType<typeof setTimeout>;
  #renewalTimer?: ReturnType<typeof setTimeout>;

  constructor(context: CallContext, peer: number, media: LocalMedia) {
    this.#context = context;
    this.#peer = peer;
    this.#offers = context.self > peer;
    this.#pc.ontrack = ({ track }) => context.updatePeer(peer, { [track.kind]: track });
    this.#pc.onconnectionstatechange = () => this.#stateChanged();
    this.#pc.onicecandidate = ({ candidate: ice }) => {
      if (!ice?.candidate) return;
      const { candidate, sdpMid, sdpMLineIndex } = ice;
      context.signal(peer, { type: 'candidate', candidate: hideRelatedAddress(candidate), sdpMid, sdpMLineIndex });
    };
    if (this.#offers) for (const kind of ['audio', 'video']) this.#pc.addTransceiver(kind);
    this.setMedia(media);
    this.#offer();
  }

  update() {
    if ((this.#context.state().relay_version ?? 0) > this.#relayVersion) this.#offer();
    this.#enqueue('tracks', () => this.#sendTracks());
  }

  setMedia(media: LocalMedia) {
    this.#media = media;
    this.#context.signal(this.#peer, { type: 'media', muted: media.muted, camera: media.camera, screen: media.screen });
    this.#enqueue('tracks', () => this.#sendTracks());
  }

  receive(signal: MeshSignal) {
    if (signal.type === 'media') {
      const { muted, camera, screen } = signal;
      this.#context.updatePeer(this.#peer, { muted: muted === true, camera: camera === true, screen: screen === true });
    } else if (signal.type === 'candidate') {
      this.#enqueue('negotiation', () => this.#pc.addIceCandidate(signal).catch(() => {})); // Others may work.
    } else if (signal.type === (this.#offers ? 'answer' : 'offer')) {
      this.#enqueue('negotiation', () => this.#accept(signal.type, String(signal.sdp)));
    }
  }

  close() {
    clearTimeout(this.#restartTimer);
    clearTimeout(this.#renewalTimer);
    this.#pc.close();
  }

  #enqueue(queue: 'negotiation' | 'tracks', step: () => Promise<void>) {
    this.#queues[queue] = this.#queues[queue]
      .then(() => (this.#pc.signalingState === 'closed' ? undefined : step()))
      .catch(() => this.#context.updatePeer(this.#peer, { connection: 'failed' }));
  }

  /** #offer starts the connection, or restarts ICE. */
  #offer() {
    if (!this.#offers || this.#awaitsAnswer) return;
    this.#awaitsAnswer = true;
    this.#enqueue('negotiation', async () => {
      await this.#configure();
      await this.#describe('offer', await this.#pc.createOffer({ iceRestart: true }));
    });
  }

  async #accept(type: 'offer' | 'answer', sdp: string) {
    if (!(await this.#context.checkDescription(this.#peer, sdp))) return;
    if (type === 'offer') await this.#configure();
    await this.#pc.setRemoteDescription({ type, sdp });
    if (type === 'offer') {
      for (const transceiver of this.#transceivers()) transceiver.direction = 'sendrecv';
      await this.#describe('answer', await this.#pc.createAnswer());
    } else {
      this.#awaitsAnswer = false;
      this.#restartUnlessConnected(this.#attemptTime);
      this.#attemptTime = Math.min(2 * this.#attemptTime, restartDelays.maxAttempt);
    }
    this.update();
  }

  async #describe(type: 'offer' | 'answer', description: RTCSessionDescriptionInit) {
    await this.#pc.setLocalDescription(description);
    this.#context.signal(this.#peer, { type, sdp: hideRelatedAddress(description.sdp!) });
  }

  /** #configure fetches new credentials. The request also makes the server replace a relay that is down. */
  async #configure() {
    const { ice_servers = [], expires_at, relay_version = 0 } = await this.#context.servers();
    this.#pc.setConfiguration({
      ...this.#pc.getConfiguration(),
      iceServers: ice_servers as RTCIceServer[],
      iceTransportPolicy: this.#context.state().relay_only ? 'relay' : 'all',
    });
    this.#relayVersion = relay_version;
    clearTimeout(this.#renewalTimer);
    if (!expires_at) return;
    const delay = Math.max(restartDelays.minRenewal, toDeviceDelay(renewAfter * (expires_at - serverNow())));
    this.#renewalTimer = setTimeout(() => this.#offer(), delay);
  }

  #stateChanged() {
    if (this.#pc.connectionState === 'connected') {
      this.#wasConnected = true;
      this.#attemptTime = restartDelays.firstAttempt;
      clearTimeout(this.#restartTimer);
      this.#context.updatePeer(this.#peer, { connection: 'connected' });
    } else if (this.#wasConnected) {
      this.#wasConnected = false;
      this.#restartUnlessConnected(restartDelays.disconnected);
      this.#context.updatePeer(this.#peer, { connection: 'reconnecting' });
    }
  }

  #restartUnlessConnected(delay: number) {
    clearTimeout(this.#restartTimer);
    this.#restartTimer = setTimeout(() => this.#pc.connectionState === 'connected' || this.#offer(), delay);
  }

  /** #transceivers returns one of each kind, so that a peer cannot make this device encode more streams. */
  #transceivers() {
    const all = this.#pc.getTransceivers();
    return ['audio', 'video'].flatMap((kind) => all.find((t) => t.receiver.track.kind === kind) ?? []);
  }

  async #sendTracks() {
    for (const { sender, receiver } of this.#transceivers()) {
      const kind = receiver.track.kind as 'audio' | 'video';
      const track = this.#media[kind] ?? null;
      if (sender.track !== track) await sender.replaceTrack(track);
      if (kind === 'video' && this.#pc.currentRemoteDescription) await this.#limitVideo(sender);
    }
  }

  async #limitVideo(sender: RTCRtpSender) {
    const peers = this.#context.peers().length;
    const parameters = sender.getParameters();
    for (const encoding of parameters.encodings) {
      encoding.maxBitrate = Math.min(maxVideoBitrate.peer, Math.floor(maxVideoBitrate.total / peers));
      encoding.scaleResolutionDownBy = peers > 1 && !this.#media.screen ? 2 : 1;
    }
    await sender.setParameters(parameters).catch(() => {}); // It can collide with a negotiation, which repeats it.
  }
}

/** A relay candidate's related address can be the device's own. ICE does not need it. */
const hideRelatedAddress = (text: string) => text.replace(/ raddr \S+ rport \d+/g, ' raddr 0.0.0.0 rport 9');
