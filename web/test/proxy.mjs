// The network between one person and the server. It can be cut, or go silent.

import { connect, createServer } from 'node:net';

export class NetworkProxy {
  static async open(port) {
    const link = new NetworkProxy();
    link.server = createServer((near) => link.join(near, port));
    await new Promise((resolve) => link.server.listen(0, '127.0.0.1', resolve));
    link.url = `http://127.0.0.1:${link.server.address().port}`;
    return link;
  }

  state = 'up';
  wasDown = false;
  pairs = new Set();
  sent = 0; // Bytes to the server,
  received = 0; // and from it.
  limit = Infinity; // When both together are more than this, the link is cut.

  join(near, port) {
    if (this.state === 'cut') return near.resetAndDestroy();
    const pair = { near, far: connect(port, '127.0.0.1') };
    this.pairs.add(pair);
    for (const [one, other] of [
      [near, pair.far],
      [pair.far, near],
    ]) {
      one.setNoDelay();
      one.on('error', () => other.destroy());
      one.on('close', () => {
        this.pairs.delete(pair);
        other.destroy();
      });
      one.pipe(other);
      one.on('data', ({ length }) => {
        this[one === near ? 'sent' : 'received'] += length;
        if (this.sent + this.received > this.limit) this.cut();
      });
    }
    if (this.state === 'silent') pair.far.pause();
  }

  /** cut ends all connections in the middle of whatever there is, and refuses new ones. */
  cut() {
    this.state = 'cut';
    this.wasDown = true;
    this.limit = Infinity;
    for (const { near, far } of this.pairs) {
      // A socket that is being shut down cannot be reset. Node then never closes it, and hangs at its exit.
      for (const socket of [near, far]) socket.writableEnded ? socket.destroy() : socket.resetAndDestroy();
    }
  }

  /** cutAfter cuts it when so many more bytes have passed. */
  cutAfter(bytes) {
    this.limit = this.sent + this.received + bytes;
  }

  /** silence lets everything through to the server and nothing back, as at the edge of a network. */
  silence() {
    this.state = 'silent';
    for (const { far } of this.pairs) far.pause();
  }

  /** restore brings the network back. What was on its way while there was silence arrives now. */
  restore() {
    this.state = 'up';
    for (const { far } of this.pairs) far.resume();
  }

  async close() {
    this.cut();
    await new Promise((resolve) => this.server.close(resolve));
  }
}
