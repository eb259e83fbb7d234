import type { KithError } from './errors.ts';
import type { Method, Request } from './methods.ts';

/** OutboxItem is a command that the server has not acknowledged. */
export interface OutboxItem<M extends Method = Method> {
  /** The request ID. */
  id: string;
  method: M;
  request: Request<M> & { conversation_id?: number; to_conversation_id?: number };
  /** When it was queued, in Unix ms by the device's clock. */
  at: number;
  /** For a message, a seq that is known to precede it. */
  afterSeq?: number;
  /** The server's epoch when it was queued. After a restore, it keeps the seqs from being taken for newer messages. */
  epoch?: string;
  /** In an encrypted chat, the messages that it names. The engine checks them, because the server never sees the seqs. */
  targets?: { seq: number; at?: number }[];
  /** In a thread, the thread's root. */
  root?: { chat: number; seq: number };
  /** Queued offline and never sent, so it can still be canceled. */
  held?: boolean;
  /** When it was first sent, in Unix ms. */
  sentAt?: number;
  /** Set if the item has failed. It then stays until it is retried or discarded. */
  error?: Pick<KithError, 'code' | 'reason' | 'params' | 'message'>;
  /** Files to upload first. */
  parts?: PendingFile[];
  /** Items in the same batch upload in order. */
  batch?: string;
  /** Set for a forwarded copy, whose text must not be changed. */
  isCopy?: boolean;
}

/** EnqueueOptions sets optional fields of a new item. */
export type EnqueueOptions = Partial<Pick<OutboxItem, 'id' | 'afterSeq' | 'parts' | 'batch' | 'isCopy'>>;

/**
 * PendingFile is the upload state of one file. The bytes are stored separately, so that state updates do
 * not rewrite them.
 */
export interface PendingFile {
  as: string; // The ref used in the request. It is a placeholder until the upload completes.
  name: string;
  mime: string;
  bytes: number;
  /**
   * Mode `image` allows conversion to a format that the server accepts. Only `original` preserves
   * metadata.
   */
  mode?: 'image' | 'document' | 'original';
  encrypt?: boolean; // The file is for an encrypted chat, so only its ciphertext may be uploaded.
  secret?: { key: string; sha256: string; bytes: number; delete_token?: string }; // Set once it is encrypted.
  conversions?: number; // Number of conversions so far.
  ref?: string; // Set once the upload has been created.
  done?: boolean; // Set once the upload has completed.
  round?: number; // Number of times that the upload was restarted.
}

/** uploading reports whether an item has unfinished uploads. */
export const uploading = (item: OutboxItem) => Boolean(item.parts?.some((p) => !p.done));

/** makesMessage reports whether an item sends a message. */
export const makesMessage = ({ method }: OutboxItem) =>
  method === 'Messages.Send' || method === 'Messages.Forward' || method === 'Polls.Create';

/** reasonLost is the error reason of a command on a message that a restore of the server has lost. */
export const reasonLost = 'message_lost';

/** isTargetDeleted reports whether a command failed because the message that it refers to is gone. */
export const isTargetDeleted = ({ reason }: KithError) =>
  reason === 'message_revoked' || reason === 'message_not_found' || reason === reasonLost;

/**
 * withoutQuote returns a reply that can be sent after the message that it quotes was deleted or shortened. It returns
 * undefined for any other item or error.
 */
export function withoutQuote(item: OutboxItem, error: KithError): OutboxItem | undefined {
  const { reply, ...request } = (item as OutboxItem<'Messages.Send'>).request;
  if (!reply || !makesMessage(item) || uploading(item)) return undefined;
  if (isTargetDeleted(error)) return { ...item, request };
  if (error.reason !== 'quote_out_of_range' || !(reply.quote_offset || reply.quote_length)) return undefined;
  return { ...item, request: { ...request, reply: { seq: reply.seq } } } as OutboxItem;
}

/** laneOf returns the chat whose queue an item is in. Each lane sends its items in order, one at a time. */
export const laneOf = ({ request }: OutboxItem) => request.to_conversation_id ?? request.conversation_id;

/**
 * isProtective reports whether an item may restrict access, as a block or a privacy change does. Later
 * items in all lanes wait for it, so that a message never overtakes a ban.
 */
export const isProtective = (item: OutboxItem) =>
  /^(Privacy|Modes)\.|\.(Remove|SetSharing|SignOut|Withdraw)$|^Assistants\.Revoke/.test(item.method);

/** reasonExpired is the error reason of an item that was unanswered for too long to be retried safely. */
export const reasonExpired = 'outbox_item_expired';

/** mayBeSent reports whether a failed item may have taken effect. */
export const mayBeSent = (item: OutboxItem) => item.error?.reason === reasonExpired;
