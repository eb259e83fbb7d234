// Streams a message with a server key, for KithServerClient.streamMessage.

import { KithError } from './errors.ts';
import type { FinishStreamResponse, GeneratedEnding } from './types.ts';

/** StreamOptions configure KithServerClient.streamMessage. */
export interface StreamOptions {
  /** The seq of the message to answer. Only its author and moderators can then stop the stream. */
  replyTo?: number;
  /** For the message's `generated` field. Each has up to 64 characters. */
  provider?: string;
  model?: string;
}

/** StreamResult says how a streamed message ended. */
export interface StreamResult {
  /**
   * `too_large`: the text was cut off. `ended`: a reader stopped the stream, or it timed out, and the server keeps the
   * text that it had.
   */
  outcome: 'complete' | 'too_large' | 'ended';
  /** The seq of the message. It is absent if the text was blank, or the outcome is `ended`. */
  seq?: number;
}

/** StreamCalls are the requests of one open stream. `write` must not retry. */
export interface StreamCalls {
  write(text: string): Promise<unknown>;
  finish(text: string, ending: GeneratedEnding): Promise<FinishStreamResponse>;
  sleep(delay: number, signal: AbortSignal): Promise<void>;
}

/** The server's limit for a stream's text, in UTF-8. */
const maxTextBytes = 32 << 10;

/** The limit for the text as JSON. It leaves 1 KiB of a request for the other fields. */
const maxJsonBytes = 63 << 10;

/** The shortest pause between writes, in ms. */
const minInterval = 100;

/** Each write has the whole text, so the pause grows to keep the traffic below this rate. */
const maxBytesPerMs = 32;

/** The pause after a write has failed temporarily, in ms. */
const retryInterval = 1000;

/** The text is repeated after this many ms without a write. The server ends a stream after a minute. */
const keepAliveInterval = 20_000;

const hasEnded = (error: unknown): boolean => error instanceof KithError && error.reason === 'stream_ended';

/** BoundedText joins pieces into well-formed text that fits in a request. */
class BoundedText {
  text = '';
  bytes = 0;
  isFull = false;
  #jsonBytes = 0;
  /** The first half of a surrogate pair that the last piece ended with. */
  #half = '';

  add(piece: string): void {
    if (typeof piece !== 'string') throw new KithError('invalid', 'each piece of a stream must be a string');
    const joined = this.#half + piece;
    this.#half = /[\ud800-\udbff]/.test(joined.slice(-1)) ? joined.slice(-1) : '';
    for (const char of joined.slice(0, joined.length - this.#half.length).toWellFormed()) {
      const bytes = new TextEncoder().encode(char).length;
      const jsonBytes = bytes + JSON.stringify(char).length - char.length - 2;
      this.isFull = this.bytes + bytes > maxTextBytes || this.#jsonBytes + jsonBytes > maxJsonBytes;
      if (this.isFull) return;
      this.text += char;
      this.bytes += bytes;
      this.#jsonBytes += jsonBytes;
    }
  }
}

/** writeStream copies `source` into an open stream, and finishes it. */
export async function writeStream(
  calls: StreamCalls,
  source: AsyncIterable<string> | Iterable<string>,
): Promise<StreamResult> {
  const buffer = new BoundedText();
  const halt = new AbortController();
  let accepted = '';

  async function read(): Promise<void> {
    for await (const piece of source) {
      if (halt.signal.aborted) return;
      buffer.add(piece);
      if (buffer.isFull) return;
    }
  }

  async function write(): Promise<void> {
    let writtenAt = Date.now();
    let pause = minInterval;
    for (;;) {
      await calls.sleep(pause, halt.signal);
      if (halt.signal.aborted) return;
      const { text, bytes } = buffer;
      pause = Math.max(minInterval, bytes / maxBytesPerMs);
      if (text === accepted && Date.now() - writtenAt < keepAliveInterval) continue;
      try {
        await calls.write(text);
        accepted = text;
        writtenAt = Date.now();
      } catch (error) {
        if (!(error as KithError).retryable) throw error;
        pause = Math.max(pause, retryInterval);
      }
      if (halt.signal.aborted) return;
    }
  }

  // A failed write does not wait for the source, which may be silent. The source is closed at its next piece.
  const reading = read();
  const writing = write();
  const [first] = await Promise.allSettled([Promise.race([reading, writing])]);
  halt.abort();
  const [written] = await Promise.allSettled([writing]);
  const isRejected = written.status === 'rejected';
  const isEnded = isRejected && hasEnded(written.reason);
  const failure = first.status === 'rejected' ? first : isRejected ? written : undefined;
  if (isEnded && failure?.reason === written.reason) return { outcome: 'ended' };
  if (failure) {
    // If this fails too, the server ends the stream after a minute.
    if (!isEnded) await calls.finish(isRejected ? accepted : buffer.text, 'FAILED').catch(() => {});
    throw failure.reason;
  }
  try {
    const { seq } = await calls.finish(buffer.text, buffer.isFull ? 'TOO_LARGE' : 'COMPLETE');
    return { outcome: buffer.isFull ? 'too_large' : 'complete', seq };
  } catch (error) {
    if (hasEnded(error)) return { outcome: 'ended' };
    throw error;
  }
}
