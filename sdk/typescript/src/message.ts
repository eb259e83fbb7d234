import type { Core } from './core.ts';
import { KithError } from './errors.ts';
import { lastSeq, messagesOf, type Message as MessageEvent } from './log.ts';
import type { OutboxItem } from './outbox-item.ts';
import type { SentMessages } from './outbox.ts';
import type { Reaction } from './reactions.ts';
import { textOf } from './text.ts';
import type { Content, DialogState, Event, Imported } from './types.ts';

/** Message is a sent, pending or failed message. */
export interface Message {
  /** A key for a UI. For a message from `send`, it is the outbox item's ID, also after the message is sent. */
  id: string;
  /** The position in the chat. It is set once the status is `sent`. */
  seq?: number;
  /** The author's user ID. It is empty if the author is hidden or deleted. */
  sender: string;
  /** Set for a message from another service, which a UI must label. Without a sender, show its `author_name`. */
  imported?: Imported;
  /** When the message was sent or queued, in Unix ms. */
  at: number;
  /** The text or caption. It is empty for other content, including types that this SDK does not know. */
  text: string;
  content: Content;
  status: 'pending' | 'sent' | 'failed';
  error?: KithError;
  /** The reactions in order of first use, including the user's pending change. An open timeline keeps them current. */
  reactions: readonly Reaction[];
  /** Set on the user's own sent messages. It passes `sent` only in direct chats where both users share receipts. */
  receipt?: 'sent' | 'delivered' | 'read';
  /**
   * Set for a message that this device cannot show. `encrypted`: the encryption plugin is absent or not
   * ready. `waiting`: the key has not arrived. `before_link`: it predates this device. `invalid`: it failed a check.
   * `deleted`: it was deleted, but its thread has replies.
   */
  placeholder?: 'encrypted' | 'waiting' | 'before_link' | 'invalid' | 'deleted';
  /** The server's event, with details such as the quoted message. */
  event?: Event<'MessageSent'>;
}

function receiptOf(seq: number, { peer_read = 0, peer_delivered = 0 }: DialogState = {}): Message['receipt'] {
  if (seq <= peer_read) return 'read';
  return seq <= peer_delivered ? 'delivered' : 'sent';
}

export function fromEvent(
  { reactions, store }: Core,
  chat: number,
  event: MessageEvent,
  ids: SentMessages['ids'],
  state?: DialogState,
): Message {
  const { seq, at, by = '', body } = event;
  const { content = {} } = body;
  const key = `${chat}:${seq}`;
  return {
    id: ids.get(key) ?? key,
    seq,
    sender: by,
    ...(body.imported && { imported: body.imported }),
    at,
    text: textOf(content).text ?? '',
    content,
    status: 'sent',
    reactions: reactions.of(chat, seq),
    ...(by === store.me.value && { receipt: receiptOf(seq, state) }),
    event,
    ...(content.encrypted && { placeholder: (body as { status?: Message['placeholder'] }).status ?? 'encrypted' }),
    ...(body.revoked && { placeholder: 'deleted' }),
  };
}

function fromItem(item: OutboxItem, sender: string): Message {
  const { id, at, error, request } = item as OutboxItem<'Messages.Send'>;
  const { content = {} } = request;
  const message: Message = {
    id,
    sender,
    at,
    text: textOf(content).text ?? '',
    content,
    status: 'pending',
    reactions: [],
  };
  return error ? { ...message, status: 'failed', error: new KithError(error.code, error.message, error) } : message;
}

/** fingerprint identifies content by the parts that the server does not change: its type, text and files. */
const fingerprint = ({ content, text }: Message) =>
  JSON.stringify([
    Object.keys(content),
    text.trim(),
    JSON.stringify(content)
      .match(/"ref":"[^"]*"/g)
      ?.sort(),
  ]);

/**
 * pendingChanges returns a function that applies the user's edits and deletions in a chat that the log does not have
 * yet. It returns undefined for a deleted message. A failed change is not applied.
 */
export function pendingChanges({ outbox }: Core, chat: number, { acknowledged }: SentMessages) {
  const changes = new Map<number | undefined, Content | 'deleted'>();
  for (const item of [...acknowledged.value.map((ack) => ack.item), ...outbox.items.value]) {
    if (item.error || item.request.conversation_id !== chat) continue;
    const { seq, seqs = [], content } = item.request as { seq?: number; seqs?: number[]; content?: Content };
    if (item.method === 'Messages.Edit' && content && changes.get(seq) !== 'deleted') changes.set(seq, content);
    if (item.method === 'Messages.Revoke') changes.set(seq, 'deleted');
    if (item.method === 'Messages.Delete') for (const each of seqs) changes.set(each, 'deleted');
  }
  return (message: Message): Message | undefined => {
    const change = changes.get(message.seq);
    if (change === 'deleted') return undefined;
    return change ? { ...message, content: change, text: textOf(change).text ?? '' } : message;
  };
}

/** mergeMessages returns a chat's cached messages, followed by the user's messages that are not in the log yet. */
export function mergeMessages(
  core: Core,
  chat: number,
  sentMessages: SentMessages,
  state: DialogState | undefined,
  hasReplies: (seq: number) => boolean,
): Message[] {
  const { acknowledged, ids } = sentMessages;
  const me = core.store.me.value;
  const log = core.store.log(chat).value;
  const sent = messagesOf(log)
    .filter((event) => !event.body.revoked || hasReplies(event.seq))
    .map((event) => fromEvent(core, chat, event, ids, state));
  const unsent: Message[] = [];
  for (const ack of acknowledged.value)
    if (ack.chat === chat && ack.item.method === 'Messages.Send' && ack.seq > (lastSeq(log) ?? 0))
      unsent.push(fromItem(ack.item, me));
  for (const item of core.outbox.items.value) {
    if (item.method !== 'Messages.Send' || item.request.conversation_id !== chat) continue;
    const message = fromItem(item, me);
    // After a lost reply, the event of the message in flight arrives before its acknowledgment.
    const isEcho = (m: Message) =>
      m.seq! > item.afterSeq! && (m.sender || me) === me && fingerprint(m) === fingerprint(message);
    const echo = item.sentAt && !item.error && sent.find(isEcho);
    if (echo) echo.id = item.id;
    else unsent.push(message);
  }
  const change = pendingChanges(core, chat, sentMessages);
  return [...sent.flatMap((message) => change(message) ?? []), ...unsent.filter((m) => !m.content.custom?.quiet)];
}
