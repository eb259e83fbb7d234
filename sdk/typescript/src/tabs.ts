// Coordinates the browser tabs that share a storage. One tab writes the cache, and a sign-out applies to all tabs.
// The outbox needs no lock, because its requests are idempotent.

import type { Cache } from './cache.ts';
import type { KithClient } from './client.ts';
import type { UploadProgress } from './files.ts';
import { withLock } from './lock.ts';
import type { PluginHandle } from './options.ts';

/** TabMessages are the updates that tabs send each other, by type. */
interface TabMessages {
  /** An item has left the outbox. If `canRepeat` is set, sending it again returns the same reply. */
  removed: { id: string; canRepeat: boolean };
  read: { chat: number; seq: number };
  progress: { id: string; progress: UploadProgress | undefined };
  /** The sender writes the cache from now on. Tabs send this only if they have no Web Locks. */
  writer: undefined;
}

/** SignOut tells the other tabs that the user has signed out. */
export interface SignOut {
  keepOutbox: boolean;
  device?: string;
}

export type Tabs = ReturnType<typeof createTabs>;

export function createTabs() {
  const listeners: { [Type in keyof TabMessages]?: (message: TabMessages[Type]) => void } = {};
  let updates: BroadcastChannel | undefined;

  /** on sets the listener for a type of message. */
  function on<Type extends keyof TabMessages>(type: Type, listener: (typeof listeners)[Type]): void {
    listeners[type] = listener;
  }

  /** post sends a message to the other tabs. It does nothing unless the client has joined them. */
  function post<Type extends keyof TabMessages>(type: Type, message: TabMessages[Type]): void {
    updates?.postMessage([type, message]);
  }

  /** join connects a client to the other tabs of its user. */
  function join(kith: KithClient, storageName: string, cache: Cache, onSignOut: (how: SignOut) => void): PluginHandle {
    const name = `kith-tabs ${JSON.stringify([storageName, kith.tenant, kith.userId])}`;
    const closed = new AbortController();
    updates = new BroadcastChannel(`${name} updates`);
    updates.onmessage = ({ data: [type, message] }) => listeners[type as keyof TabMessages]?.(message as never);
    globalThis.addEventListener?.('pagehide', cache.flush, closed);

    if (navigator.locks) {
      withLock(name, () => cache.takeOver().then(() => cache.stopped)).catch(kith.core.onError);
    } else {
      // Plain HTTP has no Web Locks, so the tab that was used last writes.
      const claim = () => {
        post('writer', undefined);
        cache.takeOver().catch(kith.core.onError);
      };
      on('writer', cache.handOver);
      globalThis.addEventListener?.('focus', claim, closed);
      claim();
    }

    let notified = false;
    const signOuts = new BroadcastChannel(name);
    signOuts.onmessage = ({ data }: MessageEvent<SignOut>) => {
      notified = true;
      onSignOut(data);
    };
    return {
      close() {
        closed.abort();
        signOuts.close();
        updates?.close();
        updates = undefined;
      },
      erase({ keepOutbox }) {
        const channel = new BroadcastChannel(name);
        if (!notified) channel.postMessage({ keepOutbox, device: kith.deviceId } satisfies SignOut);
        channel.close();
      },
    };
  }

  return { on, post, join };
}
