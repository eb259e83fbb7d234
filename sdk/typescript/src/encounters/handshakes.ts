// The Bluetooth protocol of geo/meeting and internal/demo/phone, without I/O.

import { x25519 } from '@noble/curves/ed25519.js';
import { equalBytes } from '@noble/curves/utils.js';
import { hkdf } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, concatBytes, utf8ToBytes } from '@noble/hashes/utils.js';

const keyBytes = 32;
const periodBytes = 4;
const tokenBytes = 16;

/** Excludes passersby, in ms. */
const minContactTime = 5 * 60_000;

/** Excludes peers that are far away or behind a wall, in dBm. */
const minRssi = -80;

/** A peer's Bluetooth address will have rotated after this time, in ms. */
const handshakeTtl = 20 * 60_000;

/** Keeps an unreachable peer from occupying the radio, in ms. */
const retryDelay = 60_000;

/** Limits memory in a crowd, or when addresses are spoofed. */
const maxPeers = 200;

/** periodOf returns the number of the 6-hour period that contains a time in Unix ms. The API calls it `part`. */
export const periodOf = (at: number) => Math.floor(at / 21_600_000);

/** A Sighting is a peer in Bluetooth range. */
export interface Sighting {
  /** The peer's current Bluetooth address. The SDK keeps it only in memory. */
  address: string;
  /** The signal strength in dBm, if the system reports it. Peers below -80 are ignored. */
  rssi?: number;
}

/** A Secret is the result of a key exchange: the token for the server, and the proof that the phones exchange later. */
export interface Secret {
  period: number;
  token: Uint8Array;
  challenge: Uint8Array;
  response: Uint8Array;
}

type KeyPair = ReturnType<typeof x25519.keygen>;

function bigEndian(period: number) {
  const bytes = new Uint8Array(periodBytes);
  new DataView(bytes.buffer).setUint32(0, period);
  return bytes;
}

/** deriveSecret returns undefined if the peer's key has the wrong length or a low order. See RFC 7748 and RFC 5869. */
export function deriveSecret(own: KeyPair, peerKey: Uint8Array, period: number): Secret | undefined {
  let shared: Uint8Array;
  try {
    shared = x25519.getSharedSecret(own.secretKey, peerKey);
  } catch {
    return undefined;
  }
  const keys = [own.publicKey, peerKey].sort((a, b) => (bytesToHex(a) < bytesToHex(b) ? -1 : 1));
  const expand = (label: string) => {
    const info = concatBytes(utf8ToBytes(`kith meeting 1 ${label}`), ...keys, bigEndian(period));
    return hkdf(sha256, shared, undefined, info, tokenBytes);
  };
  const proof = expand('again');
  const half = tokenBytes / 2;
  return { period, token: expand('word'), challenge: proof.slice(0, half), response: proof.slice(half) };
}

/** An Exchange is a message to write to a peer, and the handler for its reply. */
interface Exchange {
  written: Uint8Array;
  onReply(reply: Uint8Array): void;
}

interface Handshake {
  secret: Secret;
  at: number;
  isConfirmed?: boolean;
}

/** Two phones can connect to each other at the same time, so each direction has its own handshake. */
interface Peer {
  outgoing?: Handshake;
  incoming?: Handshake;
  triedAt?: number;
}

const handshakesOf = (peer: Peer) => [peer.outgoing, peer.incoming].filter((handshake) => handshake !== undefined);

/** Two phones exchange keys, and confirm the encounter if they are still in range five minutes later. */
export function createHandshakes(now: () => number, onEncounter: (secret: Secret) => void) {
  const peers = new Map<string, Peer>();

  const isDue = (handshake: Handshake) => now() - handshake.at >= minContactTime;

  /** Math.abs handles a clock that was set back. */
  const ageOf = (at = Infinity) => Math.abs(now() - at);

  function confirm(handshake: Handshake) {
    if (!handshake.isConfirmed) onEncounter(handshake.secret);
    handshake.isConfirmed = true;
  }

  function track({ address, rssi = minRssi }: Sighting): Peer | undefined {
    if (rssi < minRssi) return undefined;
    for (const [known, peer] of peers) {
      if (ageOf(peer.outgoing?.at) > handshakeTtl) peer.outgoing = undefined;
      if (ageOf(peer.incoming?.at) > handshakeTtl) peer.incoming = undefined;
      if (ageOf(peer.triedAt) >= retryDelay) peer.triedAt = undefined;
      if (!peer.outgoing && !peer.incoming && peer.triedAt === undefined) peers.delete(known);
    }
    if (!peers.has(address) && peers.size < maxPeers) peers.set(address, {});
    return peers.get(address);
  }

  /** discover returns the next exchange with a sighted peer, or undefined if none is due. */
  function discover(sighting: Sighting): Exchange | undefined {
    const peer = track(sighting);
    if (!peer || peer.triedAt !== undefined) return undefined;
    const handshakes = handshakesOf(peer);
    const [known] = handshakes;
    if (handshakes.some(({ isConfirmed }) => isConfirmed) || (known && !isDue(known))) return undefined;
    peer.triedAt = now();
    if (known) {
      return {
        written: known.secret.challenge,
        onReply(reply) {
          if (equalBytes(reply, known.secret.response)) confirm(known);
        },
      };
    }
    const own = x25519.keygen();
    const period = periodOf(now());
    return {
      written: concatBytes(own.publicKey, bigEndian(period)),
      onReply(reply) {
        const secret = deriveSecret(own, reply, period);
        peer.outgoing = secret && { secret, at: now() };
      },
    };
  }

  /** answer returns the reply to a peer's write, or undefined to reject it. */
  function answer(sighting: Sighting, written: Uint8Array): Uint8Array | undefined {
    const peer = track(sighting);
    if (!peer) return undefined;
    if (written.length !== keyBytes + periodBytes) {
      const known = handshakesOf(peer).find((each) => isDue(each) && equalBytes(written, each.secret.challenge));
      if (known) confirm(known);
      return known?.secret.response;
    }
    const period = new DataView(written.buffer, written.byteOffset).getUint32(keyBytes);
    if (Math.abs(period - periodOf(now())) > 1) return undefined;
    const own = x25519.keygen();
    const secret = deriveSecret(own, written.subarray(0, keyBytes), period);
    if (!secret) return undefined;
    peer.incoming = { secret, at: now() };
    return own.publicKey;
  }

  return { discover, answer };
}
