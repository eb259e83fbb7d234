// The keys that encrypt media frames in an SFU call. Each participant creates the keys for the media that it
// sends. See "Larger calls" in docs/calls.md.
//
// A shared key would need a leader. Each departure costs every device one Olm message per peer, which limits a call to 50 people.

/** keyringSize is the number of key indexes. Each frame carries the index of its key. */
export const keyringSize = 16;

/** switchDelay is the time that peers have to receive a new key before it is used, in ms. */
export const switchDelay = 2000;

const keyBytes = 32;
const keyPattern = /^[A-Za-z0-9+/]{43}=$/;

export interface FrameKey {
  type: 'frame_key';
  index: number;
  /** Base64. */
  key: string;
}

interface Options {
  self: number;
  /** Sends a key over Olm. */
  send(peer: number, key: FrameKey): void;
  /** Makes a key a participant's current one. */
  install(participant: number, key: FrameKey): void;
}

function randomKey(index: number): FrameKey {
  const key = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(keyBytes))));
  return { type: 'frame_key', index, key };
}

/** FrameKeys sends this device's key to its peers, and replaces the key when one of them leaves. */
export class FrameKeys {
  readonly #options: Options;
  #peers: number[] = [];
  #current = randomKey(0);
  /** A key that was sent but is not in use yet. It is `stale` if one of its recipients has left. */
  #next?: { key: FrameKey; stale: boolean; timer: ReturnType<typeof setTimeout> };

  constructor(options: Options) {
    this.#options = options;
    options.install(options.self, this.#current);
  }

  setPeers(peers: number[]) {
    const joined = peers.filter((id) => !this.#peers.includes(id));
    const left = this.#peers.filter((id) => !peers.includes(id));
    this.#peers = peers;
    for (const id of joined) {
      this.#options.send(id, this.#current);
      if (this.#next) this.#options.send(id, this.#next.key);
    }
    // The SFU assigns identities, so it could otherwise make this device encrypt with a former peer's key.
    for (const id of left) this.#options.install(id, randomKey(0));
    if (left.length) this.#rotate();
  }

  /** receive installs a peer's key. It ignores other data. */
  receive(from: number, data: unknown) {
    const { type, index, key } = data as FrameKey;
    const validIndex = Number.isInteger(index) && index >= 0 && index < keyringSize;
    if (type === 'frame_key' && validIndex && keyPattern.test(key) && this.#peers.includes(from))
      this.#options.install(from, { type, index, key });
  }

  close() {
    clearTimeout(this.#next?.timer);
  }

  /** Departures during a rotation share the next one, so that the end of a large call does not flood the server. */
  #rotate() {
    if (this.#next) return void (this.#next.stale = true);
    const key = randomKey((this.#current.index + 1) % keyringSize);
    this.#next = { key, stale: false, timer: setTimeout(() => this.#switch(), switchDelay) };
    for (const id of this.#peers) this.#options.send(id, key);
  }

  #switch() {
    const { key, stale } = this.#next!;
    this.#next = undefined;
    this.#current = key;
    this.#options.install(this.#options.self, key);
    if (stale) this.#rotate();
  }
}
