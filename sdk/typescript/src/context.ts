import type { Signal } from '@preact/signals-core';
import type { Pins, PinStorage } from './encrypted-pins.ts';
import type { KithError, Problem } from './errors.ts';
import type { Hooks } from './hooks.ts';
import type { Method } from './methods.ts';
import type { Storage } from './storage.ts';
import type { createThrottle } from './throttle.ts';
import type { Backoff, Timers } from './timers.ts';

/** CoreOptions adapts the core to its environment. */
export interface CoreOptions {
  /** The server's HTTP address, without a trailing slash. */
  url: string;
  /** A WebSocket constructor. The default is the global one. */
  websocket?: unknown;
  backoff?: Backoff;
  /** Describes the device. It is called for each connection, because the network can change. */
  device(): object;
  /** Returns a new token. An error is retried, and an empty token ends the connection. */
  getToken(): Promise<string>;
  /** Makes a call that needs HTTP. It returns undefined for all other calls. */
  callHttp?(method: Method, request: object): Promise<unknown> | undefined;
  /** Holds the outbox. */
  storage: Storage;
  /** Persists the result of `read` whenever its signals change. All changed keys must be written atomically. */
  autosave(key: string, read: () => unknown): void;
  /** Holds the record of which chats must be encrypted. */
  pins: PinStorage;
  /** The device's time in Unix ms. */
  now(): number;
  /** The estimated server time in Unix ms. */
  serverNow(): number;
  /** Converts, and may translate, an error. */
  toError(problem: Problem): KithError | Promise<KithError>;
  /** Receives the errors of background work and of listeners. */
  onError(error: unknown): void;
  /** If set, an event that follows a gap waits for a sync. Otherwise it shows at once, and the sync fills the gap. */
  strictOrder?: boolean;
}

/** Context is shared by the parts of one core. */
export interface Context extends CoreOptions {
  /** The chats that must be encrypted. They stay so, whatever the server says later. */
  encrypted: Pins;
  /** The server's epoch as of the last sync, or '' if it is unknown. It changes when the server is restored. */
  epoch: Signal<string>;
  hooks: Hooks;
  timers: Timers;
  throttle: ReturnType<typeof createThrottle>;
}
