// The interfaces between a call and the transport that carries its media.

import type { CallServersResponse, CallState } from '@kith/sdk/types';
import type { LocalMedia, Peer, PeerFailure, Sending } from './state.ts';

export type MeshSignal =
  | { type: 'offer' | 'answer'; sdp: string }
  | ({ type: 'candidate' } & RTCIceCandidateInit)
  | ({ type: 'media' } & Sending);

/** CallContext is a joined call, as its transport sees it. */
export interface CallContext {
  readonly conversation: number;
  readonly callId: number;
  /** This device's participant ID. */
  readonly self: number;
  /** Aborted when the call ends on this device. Release everything then. */
  readonly ended: AbortSignal;
  state(): CallState;
  peers(): Peer[];
  /** servers calls Calls.Servers, and retries transient errors until the call ends. */
  servers(): Promise<CallServersResponse>;
  /** updatePeer ignores participants who are not in `peers`, and those who failed verification. */
  updatePeer(id: number, change: Partial<Peer>): void;
  /** signal sends a message to a peer's `receive`, reliably and in order. */
  signal(to: number, signal: MeshSignal): void;
  /** sendSecret sends data to a peer's `receiveSecret`, encrypted and authenticated with Olm. */
  sendSecret(to: number, data: object): void;
  /** checkDescription reports whether a remote session description may be applied. */
  checkDescription(from: number, sdp: string): Promise<boolean>;
  /** fail leaves the call. To give up on one peer, set its `connection` to a PeerFailure. */
  fail(reason: PeerFailure): void;
}

/** A Transport carries a call's media. `setMedia` and `update` are also called once after it is created. */
export interface Transport {
  /** update is called when the server's state changes, and when a peer fails verification. */
  update(): void;
  /** setMedia sends the local tracks. The transport must not stop them. */
  setMedia(media: LocalMedia): void;
  receive?(from: number, signal: MeshSignal): void;
  receiveSecret?(from: number, data: unknown): void;
}
