// The options of KithClient.

import type { KithClient } from './client.ts';
import type { PinStorage } from './encrypted-pins.ts';
import type { KithError, Problem } from './errors.ts';
import type { OutboxRules } from './outbox.ts';
import type { Storage } from './storage.ts';
import type { Backoff } from './timers.ts';
import type { Auth } from './token.ts';
import type { FileRules } from './uploads.ts';
import type { Owner } from './user-storage.ts';

/** Device describes a device in the user's device list. */
export interface Device {
  model?: string;
  os?: string;
  app?: string;
  network_type?: string;
  carrier?: string;
}

/** StartOptions are the options that an app can pass to `start`, because their code may need the client. */
export interface StartOptions {
  /** Optional modules, such as encryption. */
  plugins?: readonly Plugin[];
  /** Changes how commands are ordered, retried and failed. */
  outboxRules?: OutboxRules;
  /** Loads the code that prepares the files of `submitWithFiles`. It is called before the first upload. */
  loadFileRules?(): Promise<FileRules>;
}

/** ClientOptions configure a client. Set one of `token`, `getToken` and `auth`. */
export interface ClientOptions extends StartOptions {
  /** The server's address, such as "https://chat.example.com". */
  url: string;
  /** An access token. Without `getToken`, the client is signed out when it expires. */
  token?: string;
  /** Fetches a new access token from your backend. Errors are retried, except a KithError with the code `unauthorized`. */
  getToken?(): Promise<string>;
  /** A session of Kith's built-in sign-in. */
  auth?: Auth;
  /**
   * The expected user. If the storage has their data, `open` returns it without waiting for a token. A token of
   * another user ends the session with the reason `session_mismatch`.
   */
  userId?: string;
  /** Keeps the socket open after `setForeground(false)`, as a browser tab or an app with calls needs. */
  stayConnected?: boolean;
  /** Holds the cache and the outbox. The default is memory, so unsent messages are lost when the app exits. */
  storage?: Storage;
  /**
   * Replaces `storage` with a separate one for each user, which a sign-out destroys. The client then needs a token to
   * start, though it may have expired.
   */
  userStorage?(owner: Owner): Storage;
  /** Keeps working if the storage is blocked, full or slow. What cannot be stored then lasts until the app exits. */
  isStorageOptional?: boolean;
  /** Holds the record of which chats must be encrypted. The default is the storage. */
  encryptedChats?: PinStorage;
  /** Erases unsent messages also when a token refresh finds that the device was signed out, as after a theft. */
  eraseOutboxWhenRevoked?: boolean;
  /** Shows a live message at once, even if the sync has not fetched the messages before it yet. */
  allowGaps?: boolean;
  /** Receives errors that no call can report, such as a corrupt storage. The default logs them. */
  onError?(error: KithError): void;
  /** Returns the `message` of an error, for example in the user's language. The default is the English `detail`. */
  errorMessage?(problem: Problem): string | undefined | Promise<string | undefined>;
  /** Describes this device in the user's device list. It is read for each connection. */
  device?: Device;
  /** The limit on outbox items. The default is 1,000. */
  maxOutbox?: number;
  /** Bounds the delay of reconnects and retries. */
  backoff?: Backoff;
  /** Replaces Date.now. */
  now?(): number;
  /** Estimates the server's time in Unix ms, for disappearing messages and mutes. The default is `now`. */
  serverNow?(): number;
  /** Replaces the WebSocket constructor. */
  websocket?: unknown;
  /** Replaces the global fetch. */
  fetch?: typeof fetch;
}

/** Plugin attaches an optional module. It runs after the cache has loaded, and before anything is sent. */
export interface Plugin {
  (kith: KithClient): PluginHandle | void | Promise<PluginHandle | void>;
  /** Replaces the handle's `erase` if the client signs out before it knows more than its option `userId`. */
  eraseUser?(userId: string): unknown;
}

/** PluginHandle ends a plugin's work. */
export interface PluginHandle {
  close?(): unknown;
  /** Deletes data outside the client's storage. A local or remote sign-out calls it after `close`. */
  erase?(options: { keepOutbox: boolean }): unknown;
}
