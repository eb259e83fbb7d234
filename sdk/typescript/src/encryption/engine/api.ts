// The interface of the encryption engine. See docs/encryption-protocol.md for the protocol.

import type { Content, DialogItem, Draft, Event, MessageSent } from '../../types.ts';
import type { Item, Step } from './backup-plan.ts';
import type { OlmContent } from './payload.ts';

/**
 * DeviceState says whether this device can use encryption. `unavailable` means that the tenant or the browser
 * does not support it. `locked` means that the device needs the recovery key, or a link from another device.
 */
export type DeviceState = 'unavailable' | 'starting' | 'ready' | 'locked';

/** SendBlock is the reason that a chat cannot send. Messages wait in the outbox, but fail for `closed` and `not_encrypted`. */
export type SendBlock =
  | { reason: 'no_device' | 'identity_changed' | 'mailbox_full'; users: string[] }
  // The server does not encrypt a chat that must be encrypted. `allowUnencrypted` works only if `canAllow` is set.
  | { reason: 'not_encrypted'; canAllow: boolean }
  // Secret chats only. With `needs_request`, the other user must first answer an ordinary message.
  | { reason: 'pending' | 'needs_request' | 'closed' };

/** ChatState describes an encrypted conversation, or a secret chat if its ID is negative. */
export interface ChatState {
  id: number;
  /** The other user of a direct or secret chat. It never changes. */
  peer?: string;
  /** The users that this device encrypts for, including its own. Absent until it has fetched them. */
  members?: string[];
  /** The users who gained access to a group since `acknowledgeMembers`, even if they have lost it again. */
  newMembers?: string[];
  /** The latest changes of a group's `members`, oldest first. The server cannot delete them. */
  notices?: MemberNotice[];
  block?: SendBlock;
  /** The timer of a secret chat in seconds, or 0 if it is off. */
  timer?: number;
  /** The latest message that is not an edit or a reaction. It is a deleted one only if all are. */
  last?: Event;
  /** A secret chat's entry in the chat list. */
  dialog?: DialogItem;
  /** The entry in the chat list of a conversation that has messages, and that the server no longer lists. */
  former?: DialogItem;
  draft?: Draft;
}

/** MemberNotice records a change of the users that this device encrypts for. */
export interface MemberNotice {
  /** When the device learned of the change, in Unix ms by its own clock. */
  at: number;
  /** The notice follows the message with this seq. */
  after: number;
  added: string[];
  removed: string[];
}

/** ExpectedChat is a conversation that must be encrypted. `confirmed` means that the server has said so too. */
export interface ExpectedChat {
  id: number;
  peer?: string;
  confirmed?: boolean;
}

/** Update reports what has changed since the previous one. */
export interface Update {
  device: DeviceState;
  encryptDirects: boolean;
  /** The users whose direct chats may be unencrypted. It is present if it or `encryptDirects` may have changed. */
  plainPeers?: string[];
  /** The chats that the user has decided to use without encryption. */
  released?: number[];
  /** A chat without a state has been removed. */
  chats: (readonly [id: number, state: ChatState | undefined])[];
  trust: [user: string, trust: Trust][];
  /** Decrypted events, in the form that the server uses for unencrypted conversations. */
  events: [chat: number, event: Event][];
  /** The chats whose history must be read again. */
  reloaded: number[];
  /** The device has connected, so sends that were blocked should be retried. */
  resumed: boolean;
  /** The refs of the files that the device has stored. */
  files: string[];
  /** A file or a message did not fit into the browser's storage. */
  isStorageFull: boolean;
}

/** FileUsage is a number of files, and their size on this device. */
export interface FileUsage {
  files: number;
  bytes: number;
}

/** StorageUsage describes the attachments on this device. */
export interface StorageUsage extends FileUsage {
  /** The number of files that the device has yet to download. */
  waiting: number;
  /** The chats that have files, largest first. */
  chats: (FileUsage & { id: number })[];
}

/** Trust is the status of another user's identity. A `changed` identity blocks sending until it is accepted. */
export type Trust = 'unverified' | 'verified' | 'changed';

export interface Safety {
  /** The safety number: 60 digits, identical on both users' devices. */
  number: string;
  trust: Trust;
}

/** MessageStatus explains why a message with `content.encrypted` cannot be shown. */
export type MessageStatus = 'waiting' | 'before_link' | 'invalid';

/** LocalMessage is the body of a decrypted message. */
export type LocalMessage = MessageSent & {
  /** Set if the message could not be decrypted. Its content is then `{encrypted: {}}`. */
  status?: MessageStatus;
  /** A secret chat message's timer. */
  ttl_seconds?: number;
  /** When the timer ends, in Unix ms by the device's clock. Absent until the timer starts. */
  expires_at?: number;
  /** Whether a received photo or video stays covered until `open` is called. */
  covered?: boolean;
};

/** FileKey is a file's entry in a payload's `files`. */
export interface FileKey {
  key: string;
  sha256: string; // Base64.
  bytes: number;
  delete_token?: string;
}

/** Evidence is what Encryption.Verify needs. A secret chat message has no `key`, so it cannot be proven. */
export interface Evidence {
  /** The seq to verify. For an edited message, it is the seq of the last edit. */
  seq: number;
  payload: string;
  key?: string; // Base64.
  content?: Content;
}

/** Device identifies another device by its address and its Olm key. */
export interface Device {
  user: string;
  address: string;
  olmKey: string;
}

/** CallMessage is a message between two devices in a call. */
export type CallMessage = OlmContent<'kith.call'>;

export interface SearchHit {
  conversation_id: number;
  message: Event;
}

export interface SearchQuery {
  text: string;
  conversation_id?: number;
  by?: string;
  limit?: number; // The default is 50.
}

/** BackupState lists the parts of a vault item by their refs. */
export interface BackupState {
  name: string;
  parts: string[];
  damaged?: string[];
}

/** Imported counts what a part has added to this device. */
export interface Imported {
  messages: number;
  files: number;
  hasFiles: boolean;
  /** The device had no room for a file. */
  isFull?: boolean;
}

/** BuiltPart has no `data` if all of its items were deleted, or if one is missing. Then it is not complete. */
export interface BuiltPart {
  data?: Uint8Array;
  items: Item[];
  isComplete: boolean;
}

/** Unsaved counts what is on this device, but not in the backup. It omits disappearing messages. */
export interface Unsaved {
  messages: number;
  files: number;
  /** The messages of secret chats, which are never backed up. */
  secret: number;
}

/**
 * EngineApi lists the engine's methods. Failures have a `reason`: a server's reason, or `wrong_recovery_key`,
 * `device_locked`, `invalid_link`, `invalid_backup`, `decryption_failed`, `peer_has_no_device`,
 * `encryption_refused` or `chat_mismatch`.
 */
export interface EngineApi {
  /** Links this device to the user's identity. It fails with `wrong_recovery_key`. */
  unlock(recoveryKey: string): Promise<void>;
  /** Replaces the user's identity and recovery key. Other devices become locked, and the vault is emptied. */
  resetIdentity(): Promise<void>;
  recoveryKey(): Promise<string>;
  /**
   * Returns a temporary recipient to show in a QR code. The device unlocks once another device approves it.
   * `key` is the recipient's age identity, if it was shown before the device signed in.
   */
  requestLink(key?: string): Promise<string>;
  /** Gives the recovery key to the device that shows `recipient`. It fails with `invalid_link`. */
  approveLink(recipient: string): Promise<void>;

  /** Fetches a user's identity. It returns undefined if they have none. */
  safety(user: string): Promise<Safety | undefined>;
  /** Marks an identity as verified or not. It has no effect if `number` is no longer the safety number. */
  setVerified(user: string, number: string, verified: boolean): Promise<void>;
  /** Accepts a user's changed identity, which resumes sending. */
  acceptIdentity(user: string): Promise<void>;
  /** Removes the users that the user has been shown from a chat's `newMembers`. */
  acknowledgeMembers(chat: number, users: string[]): Promise<void>;
  /** Turns a chat whose block has `canAllow` into an ordinary chat. Call it only if the user agrees. */
  allowUnencrypted(chat: number): Promise<void>;

  /**
   * Invites a user to a new secret chat, and returns its negative ID without waiting for the server. The chat's
   * `block` says what it is waiting for. It fails with `peer_has_no_device` for the user's own ID.
   */
  startSecretChat(user: string): Promise<number>;
  /**
   * Ends a secret chat, deletes its messages on both devices, and removes it from this device's chat list. If the policy
   * forbids writing in secret chats, the other device keeps its messages.
   */
  closeSecretChat(chat: number): Promise<void>;
  setTimer(chat: number, seconds: number): Promise<void>;
  /** Uncovers a photo or video, which starts its timer. */
  open(chat: number, seq: number): Promise<void>;

  /** Returns this device's address. It fails with `device_locked`. */
  address(): Promise<string>;
  /**
   * Fetches a call participant's cross-signed device. It fails with `identity_changed`, or with
   * `peer_has_no_device`, also if the user cannot read the encrypted conversation.
   */
  callDevice(conversation: number, user: string, address: string): Promise<Device>;
  /** Returns an envelope for a device from `callDevice`. */
  encryptForCall(to: Device, message: CallMessage): Promise<string>;
  /** Opens an envelope. It fails with `decryption_failed` unless that device sent it. */
  decryptFromCall(from: Device, envelope: string): Promise<CallMessage>;

  /** Stores the key of an uploaded file. Call it before sending a message with `ref`. */
  registerFile(ref: string, key: FileKey): Promise<void>;
  fileKey(ref: string): Promise<FileKey | undefined>;
  /**
   * Keeps a file's ciphertext on this device. It fails with `file_unknown` unless a message or `registerFile` has
   * given its key, with `decryption_failed` if it has another hash, and with `storage_full`.
   */
  keepFile(ref: string, ciphertext: Uint8Array | Blob): Promise<void>;
  /** Downloads a file unless this device has it, and returns its key. It fails like `keepFile`, or with `file_expired`. */
  fetchFile(ref: string): Promise<FileKey>;
  /** Resumes the downloads that a full storage has stopped. Call it if the user has made room outside the app. */
  retryDownloads(): Promise<void>;
  storageUsage(): Promise<StorageUsage>;
  /** Deletes this device's copies of the files of a chat, or of all chats. The messages stay. */
  freeStorage(chat?: number): Promise<void>;

  /** Returns the newest local messages that contain all words of the query. */
  search(query: SearchQuery): Promise<SearchHit[]>;
  evidence(chat: number, seq: number): Promise<Evidence | undefined>;

  /** Encrypts data to the recovery key. */
  seal(data: Uint8Array): Promise<Uint8Array>;
  /** Decrypts the result of `seal`. It fails with `decryption_failed`. */
  unseal(data: Uint8Array): Promise<Uint8Array>;

  /** Returns the parts that this device has not read, and with `withMissing` also those with items that it lacks. */
  partsToRead(state: BackupState, withMissing: boolean): Promise<string[]>;
  /** Adds a part's messages or files. It fails with `decryption_failed` or `invalid_backup`. */
  importPart(name: string, ref: string, data: Uint8Array): Promise<Imported>;
  /**
   * Returns the steps that bring a backup up to date. They omit secret chats, timed messages, ratchet state, and the
   * files that `base` has.
   */
  planBackup(state: BackupState, maxPartBytes: number, base?: BackupState): Promise<Step[]>;
  /** Returns a value that changes when a message that may be in the backup is deleted. */
  lastDeletion(): Promise<string | undefined>;
  /** Encrypts a step's items. `sources` are the downloaded parts that the step names. */
  buildPart(items: Item[], sources: Uint8Array[]): Promise<BuiltPart>;
  /** Remembers the items of an uploaded part. */
  recordPart(name: string, ref: string, items: Item[]): Promise<void>;
  countUnsaved(state?: BackupState): Promise<Unsaved>;
}
