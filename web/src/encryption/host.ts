// Runs the engine's worker in the one tab that holds a Web Lock, and connects it to the server.

import { effect } from '@preact/signals';
import { httpCallServer } from '../api/http.ts';
import { callServer, closeCode, connected, ApiError, type Method } from '../api/socket.ts';
import { throttled } from '../api/throttle.ts';
import { encryption } from '../store/encrypted.ts';
import { me } from '../store/state.ts';
import { onEvent } from '../store/sync.ts';
import { trustedScriptUrl } from '../api/script-url.ts';
import type { FromWorker, ToWorker } from './messages.ts';
import workerUrl from './worker.ts?worker&url';

/** The delay before a crashed worker is restarted, in ms. It doubles with each crash. */
const restartDelay = { first: 500, longest: 60_000 };

const httpOnly = /^(Keys\.Claim|Mailbox\.Send|EncryptedFiles\.)/;

/** The user's own events that the engine needs. */
const ownEvents = /^(KeysChanged|VaultChanged|MessagesHidden|DialogJoined|DialogLeft)$/;

async function serve({ id, method, request }: Extract<FromWorker, { type: 'call' }>): Promise<ToWorker> {
  try {
    if (!connected.value) throw new ApiError('lost', '');
    const value = await (httpOnly.test(method) ? httpCallServer : callServer)(method as Method, request as never);
    return { type: 'result', id, value };
  } catch (error) {
    const { code = 'lost', reason, message } = error as Partial<ApiError>;
    return { type: 'result', id, failure: { code: code === 'unauthorized' ? 'lost' : code, reason, message } };
  }
}

/** runWorker resolves when the worker has crashed or the session has ended. */
function runWorker(name: string): Promise<void> {
  const worker = new Worker(trustedScriptUrl(workerUrl), { type: 'module' });
  const tell = (message: ToWorker) => worker.postMessage(message);
  const behind = () => tell({ type: 'behind' });
  tell({ type: 'open', user: me.value, name });
  encryption.hear = (event, conversation) => tell({ type: 'event', event, conversation });
  encryption.behind = () => throttled(behind);
  const stops = [
    effect(() => void (connected.value && tell({ type: 'connected' }))),
    onEvent((event) => {
      if (event.type === 'Connected') return;
      const forward = () => encryption.hear(event, event.conversation);
      if (event.type === 'MailboxChanged') throttled(forward, `mailbox ${event.body.address}`);
      else if (event.type === 'RosterChanged' || ownEvents.test(event.type)) forward();
    }),
  ];
  return new Promise<void>((resolve) => {
    stops.push(effect(() => void (closeCode.value && resolve())));
    encryption.stop = worker.onerror = () => resolve();
    worker.onmessage = async ({ data }: MessageEvent<FromWorker>) =>
      data.type === 'crashed' ? resolve() : tell(await serve(data));
  }).then(() => {
    worker.terminate();
    for (const stop of stops) stop();
  });
}

/** host waits for the lock, and then keeps a worker running. Another tab takes over when this one closes. */
export async function host(name: string) {
  for (let delay = restartDelay.first; !encryption.erased; delay = Math.min(2 * delay, restartDelay.longest)) {
    await navigator.locks.request(name, async () => closeCode.value || encryption.erased || runWorker(name));
    await new Promise((resolve) => setTimeout(resolve, delay));
  }
}
