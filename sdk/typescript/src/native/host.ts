// The loop that passes inputs to the native engine, and carries out its outputs. See sdk/engine/README.md.

import { batch } from '@preact/signals-core';
import { toBase64 } from '../base64.ts';
import { chatsOf } from '../encrypted-calls.ts';
import { KithError } from '../errors.ts';
import { createTimers } from '../timers.ts';
import type { Answer, Failure, FileOperation, Input, Output, Outputs, Reply, Transfer } from './exchange.ts';
import { storeCorrupt, type Engine, type FileDirectory, type Runtime, type Store } from './runtime.ts';

/** The longest delay of a timer, in ms. An early tick does no harm. */
const maxWakeDelay = 3_600_000;

/** HostOptions connect the engine to the server and to the client. */
export interface HostOptions {
  now(): number;
  call(method: string, body: object): Promise<unknown>;
  transfer?(transfer: Transfer, files: FileDirectory, closed: AbortSignal): Promise<void>;
  /** Returns a part of the `source` of an Engine.Upload, in base64. */
  readSource?(name: string, offset: number, size: number): Promise<string>;
  /** Receives the outputs `event`, `state`, `chat` and `error`, in order. */
  onOutput?(output: Output): void;
  onError(error: unknown): void;
}

export const toError = ({ code = 'internal', reason, message, params }: Failure) =>
  new KithError(code, message || (reason || code).replaceAll('_', ' '), { reason, params });

function toFailure(error: unknown, fallback: string): Failure {
  if (!(error instanceof KithError)) return { code: fallback, message: String(error) };
  const { code, reason, message, params } = error;
  // Work that an expired session interrupts must resume in the next one.
  return code === 'unauthorized' ? { code: 'offline', message } : { code, reason, message, params };
}

/** Host runs one engine on one store. */
export class Host {
  readonly #engine: Engine;
  readonly #store: Store;
  readonly #options: HostOptions;
  readonly #timers = createTimers();
  readonly #closed = new AbortController();
  readonly #inputs: Input[] = [];
  readonly #waiting = new Map<number, (reply: Omit<Reply, 'id'>) => void>();
  /** The operations on the store that have not finished. */
  readonly #storing = new Set<Promise<unknown>>();
  #lastId = 0;
  #running?: Promise<void>;
  #cancelWake?: () => void;
  /** Why the engine takes no more inputs. Its code is retryable, so that the outbox keeps its items. */
  #stopped?: Failure;
  #closing?: Promise<void>;

  /** start opens a store and starts an engine. Call `open` next. */
  static async start(runtime: Runtime, name: string, readOnly: boolean, options: HostOptions): Promise<Host> {
    const store = await runtime.openStore(name, { readOnly });
    try {
      return new Host(await runtime.startEngine(), store, options);
    } catch (cause) {
      await store.close();
      throw new KithError('invalid', `cannot start the encryption engine: ${cause}`, {
        reason: 'encryption_unavailable',
        cause,
      });
    }
  }

  private constructor(engine: Engine, store: Store, options: HostOptions) {
    this.#engine = engine;
    this.#store = store;
    this.#options = options;
  }

  /** open loads the store. It fails with `storage`, for example with the reason `wrong_store_key`. */
  async open(user: string, key: Uint8Array | undefined, preview = false): Promise<void> {
    const store_key = key && toBase64(key);
    const { error } = await this.#ask((id) => ({ open: { id, user_id: user, store_key, preview } }));
    if (error) throw toError(error);
  }

  /** request passes a call to the engine. It never rejects. */
  request(method: string, body: object): Promise<Omit<Reply, 'id'>> {
    const conversation_ids = chatsOf(body).filter(Number.isSafeInteger);
    return this.#ask((id) => ({ request: { id, method, body, conversation_ids } }));
  }

  /** send queues an input. */
  send(input: Input) {
    if (this.#stopped) return;
    this.#inputs.push(input);
    this.#running ??= Promise.resolve().then(() => this.#run());
  }

  /** idle resolves once the engine has received the queued inputs. */
  async idle(): Promise<void> {
    await this.#running;
  }

  /** close stops the engine, fails the unanswered requests, and releases the store. */
  close(): Promise<void> {
    this.#stop({ code: 'offline', message: 'the client is closed' });
    return (this.#closing ??= (async () => {
      await this.#running;
      await Promise.allSettled(this.#storing);
      try {
        await this.#engine.close();
      } finally {
        await this.#store.close();
      }
    })());
  }

  #stop(failure: Failure) {
    this.#stopped ??= failure;
    this.#closed.abort();
    this.#timers.close();
    this.#inputs.length = 0;
    for (const resolve of this.#waiting.values()) resolve({ error: failure });
    this.#waiting.clear();
  }

  #ask(input: (id: number) => Input): Promise<Omit<Reply, 'id'>> {
    if (this.#stopped) return Promise.resolve({ error: this.#stopped });
    const id = ++this.#lastId;
    this.send(input(id));
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  async #run() {
    while (this.#inputs.length) {
      const outputs: Output[] = [];
      for (const input of this.#inputs.splice(0))
        for (const output of await this.#exchange(input)) outputs.push(output);
      try {
        batch(() => {
          for (const output of outputs) this.#handle(output);
        });
      } catch (error) {
        this.#options.onError(error); // An app's effect threw.
      }
    }
    this.#running = undefined;
  }

  async #exchange(input: Input): Promise<Output[]> {
    if (this.#stopped) return [];
    const { now, onError } = this.#options;
    try {
      const json = JSON.stringify({ now: Math.floor(now()), ...input });
      const { outputs = [], wake_at = 0 }: Outputs = JSON.parse(await this.#engine.exchange(json));
      this.#cancelWake?.();
      const delay = Math.max(0, Math.min(wake_at - now(), maxWakeDelay));
      if (wake_at) this.#cancelWake = this.#timers.after(delay, () => this.send({}));
      return outputs;
    } catch (cause) {
      const failure = { reason: 'encryption_crashed', message: `the encryption engine failed: ${cause}` };
      this.#stop({ ...failure, code: 'offline' });
      onError(toError(failure));
      return [];
    }
  }

  #handle(output: Output) {
    if (this.#stopped) return;
    const { id, reply } = output;
    if (id) return void this.#answer(id, output);
    if (reply) {
      this.#waiting.get(reply.id)?.(reply);
      this.#waiting.delete(reply.id);
      return;
    }
    try {
      this.#options.onOutput?.(output);
    } catch (error) {
      this.#options.onError(error); // The outputs after it must not be lost.
    }
  }

  async #answer(id: number, output: Output) {
    const work = this.#perform(output).catch((error) => ({
      error: toFailure(error, output.call ? 'offline' : 'storage'),
    }));
    if (!output.call) this.#storing.add(work);
    const answer = await work;
    this.#storing.delete(work);
    this.send({ answer: { id, ...answer } });
  }

  async #perform({ call, read, write, file, transfer }: Output): Promise<Answer> {
    const { rows, files } = this.#store;
    const options = this.#options;
    if (call) return { body: await options.call(call.method, call.body ?? {}) };
    if (read) return { rows: [...(await rows.read(read.prefix ?? ''))].map(toRow) };
    if (file) return this.#performOnFile(file);
    if (write) await rows.write((write.rows ?? []).map(({ key, value }) => [key, value || undefined]));
    else if (transfer && options.transfer) await options.transfer(transfer, files, this.#closed.signal);
    else throw new KithError('invalid', 'the host does not support this output');
    return {};
  }

  async #performOnFile({ type, name, offset = 0, size = 0, data = '' }: FileOperation): Promise<Answer> {
    const { files } = this.#store;
    switch (type) {
      case 'SIZE':
        return { size: await files.size(name) };
      case 'READ':
        return { data: await files.read(name, offset, size) };
      case 'READ_SOURCE':
        return { data: await this.#options.readSource!(name, offset, size) };
      case 'APPEND':
        await files.append(name, data);
        return {};
      case 'DELETE':
        await files.delete(name);
        return {};
    }
  }
}

function toRow([key, value]: [string, unknown]) {
  if (typeof value !== 'string') throw storeCorrupt();
  return { key, value };
}
