// Detects a WebSocket that has stopped delivering data, as after a switch from Wi-Fi to mobile data.

import type { Timers } from './timers.ts';

/** How long a request may wait without any incoming data, in ms. */
export const stallTimeout = { min: 10_000, max: 80_000 };

/**
 * createStallDetector calls `onStall` if no data arrives while a request is pending. The timeout then doubles until
 * all requests have a response, because a WebSocket hides the progress of a large frame on a slow link. A
 * connection attempt, which calls `start`, always gets the shortest timeout.
 */
export function createStallDetector(timers: Timers, onStall: () => void) {
  const pending = new Set<Promise<unknown>>();
  let timeout = stallTimeout.min;
  let cancel: (() => void) | undefined;

  function start() {
    cancel?.();
    cancel = timers.after(pending.size ? timeout : stallTimeout.min, () => {
      if (pending.size) timeout = Math.min(2 * timeout, stallTimeout.max);
      onStall();
    });
  }

  function stop() {
    cancel?.();
    cancel = undefined;
    pending.clear();
  }

  function onData() {
    if (cancel) start();
  }

  function watch(response: Promise<unknown>) {
    pending.add(response);
    if (pending.size === 1) start();
    const onResponse = () => {
      const wasPending = pending.delete(response);
      if (!wasPending || pending.size) return;
      timeout = stallTimeout.min;
      stop();
    };
    response.then(onResponse, onResponse);
  }

  return { start, stop, onData, watch };
}

/** SocketObserver receives the socket activity that Centrifuge does not report. */
interface SocketObserver {
  onCreate(): void;
  onData(): void;
  onPong(): void;
  onClose(): void;
}

/** In Centrifuge's JSON protocol, a pong is an empty command. */
const pong = '{}';

/** observeSockets wraps a WebSocket constructor. The result has only the members that Centrifuge uses. */
export const observeSockets = (Socket: typeof WebSocket, observer: SocketObserver): unknown =>
  class {
    onopen?: (event: unknown) => void;
    onmessage?: (event: unknown) => void;
    onerror?: (event: unknown) => void;
    onclose?: (event: unknown) => void;
    readonly #socket: WebSocket & { terminate?(): void };

    constructor(url: string) {
      this.#socket = new Socket(url);
      for (const handler of ['onopen', 'onmessage', 'onerror', 'onclose'] as const) {
        this.#socket[handler] = (event: unknown) => {
          if (handler === 'onopen' || handler === 'onmessage') observer.onData();
          this[handler]?.(event);
        };
      }
      observer.onCreate();
    }

    send(data: string) {
      this.#socket.send(data);
      if (data === pong) observer.onPong();
    }

    close() {
      observer.onClose();
      this.#socket.close();
      this.#socket.terminate?.(); // In Node, a dead socket's close handshake would keep the process alive.
    }
  };
