// Reliable, ordered messages between two participants, over Calls.Signal. See docs/calls.md for the format.

/** The server accepts 32 KiB. The remainder is for the envelope. */
const maxBatchBytes = 32_000;

/** maxQueued limits the messages that wait for a peer who acknowledges nothing. */
const maxQueued = 256;

/** Delays in ms: to collect messages into a batch, and before the first and the later retransmissions. */
const delays = { batch: 20, firstRetry: 1000, maxRetry: 4000 };

export interface SignalingHandlers<M> {
  /** transmit may lose, repeat or reorder signals. */
  transmit(n: number, body: string): void;
  deliver(message: M): void;
  /** overflowed is called when the queue is full. The channel is then closed. */
  overflowed(): void;
}

/** SignalingChannel is a stop-and-wait protocol: it repeats one batch of messages until the peer acknowledges it. */
export class SignalingChannel<M extends { type: string }> {
  readonly #handlers: SignalingHandlers<M>;
  readonly #queue: M[] = [];
  /** The unacknowledged batch, whose number is #sent. */
  #batch: M[] = [];
  #sent = 0;
  #received = 0;
  #closed = false;
  #flushTimer?: ReturnType<typeof setTimeout>;
  #retryTimer?: ReturnType<typeof setTimeout>;

  constructor(handlers: SignalingHandlers<M>) {
    this.#handlers = handlers;
  }

  send(message: M) {
    if (this.#closed) return;
    if (this.#queue.push(message) > maxQueued) {
      this.close();
      this.#handlers.overflowed();
    } else if (!this.#batch.length) this.#scheduleFlush();
  }

  /** receive handles a signal from the peer. It ignores malformed bodies. */
  receive(n: number, body: string) {
    const { ack, messages } = parse(body);
    if (this.#closed) return;
    if (ack === this.#sent) {
      this.#batch = [];
      clearTimeout(this.#retryTimer);
      if (this.#queue.length) this.#scheduleFlush();
    }
    if (!n || !Array.isArray(messages)) return;
    this.#scheduleFlush(); // A duplicate means that the acknowledgement was lost.
    if (n !== this.#received + 1) return;
    this.#received = n;
    for (const message of messages)
      if (!this.#closed && typeof message?.type === 'string') this.#handlers.deliver(message);
  }

  close() {
    this.#closed = true;
    clearTimeout(this.#flushTimer);
    clearTimeout(this.#retryTimer);
  }

  #scheduleFlush() {
    this.#flushTimer ??= setTimeout(() => this.#flush(), delays.batch);
  }

  #flush() {
    this.#flushTimer = undefined;
    if (this.#batch.length || !this.#queue.length)
      return this.#handlers.transmit(0, JSON.stringify({ ack: this.#received }));
    do this.#batch.push(this.#queue.shift()!);
    while (this.#queue.length && byteLength([...this.#batch, this.#queue[0]]) <= maxBatchBytes);
    this.#sent++;
    this.#transmitBatch(delays.firstRetry);
  }

  #transmitBatch(retryDelay: number) {
    this.#retryTimer = setTimeout(() => this.#transmitBatch(Math.min(2 * retryDelay, delays.maxRetry)), retryDelay);
    this.#handlers.transmit(this.#sent, JSON.stringify({ ack: this.#received, messages: this.#batch }));
  }
}

const byteLength = (value: unknown) => new TextEncoder().encode(JSON.stringify(value)).length;

function parse(body: string): { ack?: unknown; messages?: unknown } {
  try {
    return JSON.parse(body) ?? {};
  } catch {
    return {};
  }
}
