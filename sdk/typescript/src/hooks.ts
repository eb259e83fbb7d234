import type { KithError } from './errors.ts';
import type { Method } from './methods.ts';
import type { OutboxItem, PendingFile } from './outbox-item.ts';
import type { FileSource, TransferOptions } from './tus.ts';
import type { Event } from './types.ts';

/** Hooks connect the optional modules, uploads and encryption, to a client. A module assigns the ones that it needs. */
export interface Hooks {
  /**
   * Answers a call that must not reach the server. It returns undefined for all other calls, or sends them later: with
   * `send` if that is set.
   */
  route?(method: Method, request: object, send?: () => Promise<unknown>): Promise<unknown> | undefined;
  /** Like `route`. KithClient calls it once it knows which of the request's chats are encrypted. */
  routeEncrypted?: Hooks['route'];
  /** Set until the encryption engine has reported its chats. Requests that name a chat wait for it. */
  encryptionLoading?: Promise<void>;
  /** Starts the uploads of outbox items with unfinished `parts`. It runs after each enqueue, retry and reconnect. */
  upload?(): void;
  /** Receives the server's events for an encrypted chat. They never change the chat's log directly. */
  onEncryptedEvent?(event: Event, conversation: number): void;
  /** Called when events of encrypted chats may have been missed. */
  onMissedEvents?(): void;
  /** The native engine sets only `download`. */
  fileEncryption?: FileEncryption | Pick<FileEncryption, 'download'>;
  /** Set for the native engine. It decrypts events and sync responses before the client handles them. */
  native?: NativeHooks;
}

/** NativeHooks connect the native engine to the outbox. */
export interface NativeHooks {
  /** Encrypts and uploads a part. It returns false if the part must be uploaded unencrypted. */
  upload(item: OutboxItem, index: number, file: FileSource, options: TransferOptions): Promise<boolean>;
}

/** FileEncryption handles the files of encrypted chats. */
export interface FileEncryption {
  /** Encrypts a file to a new key. If its metadata remains, sending it as a photo, video or sound throws `mediaError`. */
  encrypt(
    file: Blob,
    original?: boolean,
  ): Promise<{ encrypted: Blob; mime: string; mediaError?: KithError; secret: NonNullable<PendingFile['secret']> }>;
  /** Runs the next stage of a part's upload. */
  step(item: OutboxItem, index: number, ciphertext: FileSource, options: TransferOptions): Promise<void>;
  download(ref: string, signal?: AbortSignal): Promise<Blob>;
}
