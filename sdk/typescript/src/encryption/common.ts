import type { ReadonlySignal } from '@preact/signals-core';
import type { Plugin } from '../options.ts';
import type { ChatState, DeviceState, EngineApi } from './engine/api.ts';

type EngineMethods = Pick<
  EngineApi,
  | 'recoveryKey'
  | 'unlock'
  | 'resetIdentity'
  | 'safety'
  | 'setVerified'
  | 'acceptIdentity'
  | 'acknowledgeMembers'
  | 'allowUnencrypted'
  | 'startSecretChat'
  | 'closeSecretChat'
  | 'setTimer'
  | 'search'
  | 'evidence'
>;

/** ReadableFile is a decrypted file that is read by range, so that it need not fit in memory. */
export interface ReadableFile {
  size: number;
  /** read returns the bytes from `start` up to `end`. Reading forward is fastest. */
  read(start: number, end: number): Promise<Uint8Array<ArrayBuffer>>;
}

/** CommonEncryption is what the plugin offers on every platform. Its methods reject with a KithError. */
export interface CommonEncryption extends Plugin, EngineMethods {
  /** A user's first device becomes `ready` by itself. Later ones are `locked` until they are linked. */
  readonly status: ReadonlySignal<DeviceState>;
  /** The encrypted and secret chats by ID. They say who can read a chat, and why it cannot send. */
  readonly chats: ReadonlySignal<ReadonlyMap<number, ChatState>>;
  /** openFile opens an attachment for reading by range. It fails like KithClient.download. */
  openFile(ref: string): Promise<ReadableFile>;
  /** markRecoveryKeySaved keeps the identity even if the user signs out of all devices. */
  markRecoveryKeySaved(): Promise<void>;
  /** isRecoveryKeySaved reports whether any device has called `markRecoveryKeySaved`. It needs a connection. */
  isRecoveryKeySaved(): Promise<boolean>;
  /** requestLink runs on a locked device. Show `link` as a QR code, and the 6 digits of `code` beside it. */
  requestLink(): Promise<{ link: string; code: string }>;
  /** approveLink unlocks the device that shows `link`. The user must type `code`. It fails with `invalid_link`. */
  approveLink(link: string, code: string): Promise<void>;
  /** uncover opens a timed photo or video in a secret chat, which starts its timer. */
  uncover(chatId: number, seq: number): Promise<void>;
  /** restoreBackup adds the backup's messages and files, and returns how many messages were new. It fails with `not_found` if there is none. */
  restoreBackup(): Promise<number>;
}
