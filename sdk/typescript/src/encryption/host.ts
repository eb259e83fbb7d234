// Runs the engine's worker in the one tab that holds a Web Lock, and connects it to the server.
// Two engines on one key store would corrupt its ratchets.

import { effect } from '@preact/signals-core';
import type { Core } from '../core.ts';
import { KithError } from '../errors.ts';
import type { Call, Method } from '../methods.ts';
import type { FromWorker, ToWorker } from './messages.ts';
import { fetchRange, type FileServer } from './ranges.ts';

export interface HostOptions {
  /** Names the engine's database, lock and channel. */
  name: string;
  /** Starts a worker that runs worker.ts. */
  worker(): Worker;
  /** Calls the server over HTTP, bypassing the route hook. */
  httpCall: Call;
  fileServer: FileServer;
  /** Stops the worker for good. */
  signal: AbortSignal;
  onCrash?(cause: unknown): void;
}

/** The delay before a crashed worker is restarted, in ms. It doubles with each crash. */
const restartDelay = { first: 500, longest: 60_000 };

const httpOnly = /^(Keys\.Claim|Mailbox\.Send|EncryptedFiles\.)/;

/** The user's own events that the engine needs. */
const ownEvents =
  /^(KeysChanged|AccountLimitChanged|SharingChanged|VaultChanged|MessagesHidden|DialogChanged|DialogJoined|DialogLeft)$/;

async function serve(
  { connection }: Core,
  { httpCall, fileServer }: HostOptions,
  ask: Exclude<FromWorker, { type: 'crashed' }>,
): Promise<ToWorker> {
  const { id } = ask;
  try {
    if (!connection.connected.value)
      throw new KithError('offline', '', { reason: ask.type === 'download' ? 'disconnected' : undefined });
    if (ask.type === 'download')
      return { type: 'result', id, value: await fetchRange(fileServer, ask.ref, ask.start, ask.end) };
    const { method, request } = ask;
    const value = await (httpOnly.test(method) ? httpCall : connection.callServer)(method as Method, request as never);
    return { type: 'result', id, value };
  } catch (error) {
    const { code = 'offline', reason, message } = error as Partial<KithError>;
    return { type: 'result', id, failure: { code: code === 'unauthorized' ? 'offline' : code, reason, message } };
  }
}

/** runWorker resolves when the session has ended, and rejects if the worker crashes. */
function runWorker(core: Core, options: HostOptions): Promise<void> {
  const { name, signal } = options;
  const { connected, closeCode } = core.connection;
  const { throttled } = core.throttle;
  const worker = options.worker();
  const tell = (message: ToWorker) => worker.postMessage(message);
  const behind = () => tell({ type: 'behind' });
  tell({ type: 'open', user: core.store.me.value, name });
  core.hooks.onEncryptedEvent = (event, conversation) => tell({ type: 'event', event, conversation });
  core.hooks.onMissedEvents = () => throttled(behind);
  const stops = [
    effect(() => void (connected.value && tell({ type: 'connected' }))),
    core.sync.onEvent((event) => {
      if (event.type === 'Connected') return;
      const forward = () => tell({ type: 'event', event, conversation: event.conversation });
      if (event.type === 'MailboxChanged') throttled(forward, `mailbox ${event.body.address}`);
      else if (event.type === 'RosterChanged' || ownEvents.test(event.type)) forward();
      const peer = core.store.dialogs.value.get(event.conversation ?? 0)?.peer;
      // The sender of a message request gets OwnRightsChanged when it is accepted.
      if (peer && (event.by === peer || event.type === 'OwnRightsChanged')) tell({ type: 'peer-active', user: peer });
    }),
  ];
  return new Promise<void>((resolve, reject) => {
    const end = () => resolve();
    signal.addEventListener('abort', end);
    stops.push(
      () => signal.removeEventListener('abort', end),
      effect(() => void (closeCode.value && end())),
    );
    worker.onerror = (event) => reject(event.message ?? 'the script did not load');
    worker.onmessage = async ({ data }: MessageEvent<FromWorker>) =>
      data.type === 'crashed' ? reject(data.error) : tell(await serve(core, options, data));
  }).finally(() => {
    worker.terminate();
    for (const stop of stops) stop();
  });
}

/** host waits for the lock, and then keeps a worker running. Another tab takes over when this one closes. */
export async function host(core: Core, options: HostOptions) {
  const { name, signal, onCrash } = options;
  const run = async () => core.connection.closeCode.value || signal.aborted || runWorker(core, options);
  for (let delay = restartDelay.first; !signal.aborted; delay = Math.min(2 * delay, restartDelay.longest)) {
    await navigator.locks.request(name, { signal }, run).catch((cause) => signal.aborted || onCrash?.(cause));
    await core.timers.sleep(delay);
  }
}
