// The state that the call screens read. Change it with actions.ts and devices.ts.

import { signal } from '@preact/signals';
import type { CallState } from '@kith/sdk/types';
import type { VerificationFailure } from './verification.ts';

/** Sending says what a participant sends. A shared screen takes the place of the camera. */
export interface Sending {
  muted: boolean;
  camera: boolean;
  screen: boolean;
}

/** A Peer is another joined participant. */
export interface Peer extends Sending {
  /** The participant ID. */
  id: number;
  user: string;
  /** `failed` and `unverified` appear only in groups, because they end a direct call. */
  connection: 'connecting' | 'connected' | 'reconnecting' | PeerFailure;
  /** Whether the peer's device proved over Olm that it is the other end of the connection. */
  verified: boolean;
  verificationFailure?: VerificationFailure;
  audio?: MediaStreamTrack;
  /** Show it only while `camera` or `screen` is set. */
  video?: MediaStreamTrack;
}

export type PeerFailure = 'failed' | 'unverified';

/** A DeviceProblem explains why capture failed. `unavailable` usually means that another app has the device. */
export interface DeviceProblem {
  device: 'microphone' | 'camera' | 'screen';
  cause: 'denied' | 'missing' | 'unavailable';
}

export type EndReason =
  | PeerFailure
  | 'hung_up' // By this user.
  | 'ended' // By the other side or the server.
  | 'declined'
  | 'busy'
  | 'no_answer'
  | 'answered_elsewhere'
  | 'other_tab' // Another tab is in a call.
  | 'unsupported' // The browser has no WebRTC, or the page does not use HTTPS.
  | 'no_microphone' // `deviceProblem` has the cause.
  | 'refused'; // `error` has the server's message.

/** ActiveCall is this tab's call. It stays in the `ended` phase until `dismissCall`. */
export interface ActiveCall {
  conversation: number;
  /** Whether the user started or answered with video. */
  video: boolean;
  /** `starting` waits for the microphone and the server. `ringing` waits for another participant. */
  phase: 'starting' | 'ringing' | 'connecting' | 'connected' | 'reconnecting' | 'ended';
  /** The server's state, once this device has joined. */
  state?: CallState;
  peers: Peer[];
  /** When media first connected, by Date.now(). */
  connectedAt?: number;
  end?: EndReason;
  error?: string;
  verificationFailure?: VerificationFailure;
}

export interface IncomingCall {
  conversation: number;
  id: number;
  caller: string;
  video: boolean;
}

export interface LocalMedia extends Sending {
  /** The microphone. It is disabled while muted, and absent if the user joined without one. */
  audio?: MediaStreamTrack;
  /** The camera or the shared screen. */
  video?: MediaStreamTrack;
}

export const activeCall = signal<ActiveCall | undefined>(undefined);

/** incomingCalls holds the calls that ring for this user, oldest first. */
export const incomingCalls = signal<IncomingCall[]>([]);

/** ongoingCalls holds the known calls by conversation. Use `watchCall` to keep an entry current. */
export const ongoingCalls = signal<ReadonlyMap<number, CallState>>(new Map());

export const localMedia = signal<LocalMedia>({ muted: false, camera: false, screen: false });

/** deviceProblem is the last capture failure. The next attempt clears it. The microphone's takes priority. */
export const deviceProblem = signal<DeviceProblem | undefined>(undefined);

/** devices lists the microphones, cameras and speakers during a call. */
export const devices = signal<MediaDeviceInfo[]>([]);

/** chosenDevices holds device IDs. The screen applies `audiooutput` with setSinkId. */
export const chosenDevices = signal<Partial<Record<MediaDeviceKind, string>>>({});
