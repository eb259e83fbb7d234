// A TCP proxy between one user and the server. It can cut connections, or hold back the server's data.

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
  sent = 0; // Bytes sent to the server.
  received = 0; // Bytes received from the server.
  limit = Infinity; // The link is cut when sent + received exceeds this.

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

  /** cut resets all connections immediately, and refuses new ones. */
  cut() {
    this.state = 'cut';
    this.wasDown = true;
    this.limit = Infinity;
    for (const { near, far } of this.pairs) {
      // A socket that is being shut down cannot be reset. Node then never closes it, and hangs at its exit.
      for (const socket of [near, far]) socket.writableEnded ? socket.destroy() : socket.resetAndDestroy();
    }
  }

  /** cutAfter cuts the link after this many more bytes. */
  cutAfter(bytes) {
    this.limit = this.sent + this.received + bytes;
  }

  /** silence forwards the client's data, but holds back the server's data. */
  silence() {
    this.state = 'silent';
    for (const { far } of this.pairs) far.pause();
  }

  /** restore brings the network back, and delivers the data that `silence` held back. */
  restore() {
    this.state = 'up';
    for (const { far } of this.pairs) far.resume();
  }

  async close() {
    this.cut();
    await new Promise((resolve) => this.server.close(resolve));
  }
}
