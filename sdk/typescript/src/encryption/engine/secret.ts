// Secret chats: the user's actions, and the payloads that arrive from the other device.

import { isSecretChat, type Context, type Device, type Secret, type SecretChat } from './context.ts';
import { hex, randomBytes, randomId } from './crypto.ts';
import { EngineError } from './errors.ts';
import { addPayload, findRow, getEntry, getRow, removeRow, removeRows, rowsOf, saveRow, type Row } from './history.ts';
import { second } from './jobs.ts';
import { encodePayload, maxTargets, parsePayload, type OlmContent, type Payload, type PayloadOf } from './payload.ts';
import {
  acknowledge,
  endChat,
  enqueue,
  refuse,
  requestRetry,
  requireUnlimited,
  sameDevice,
  scheduleDelivery,
} from './secret-queue.ts';

/** Photos and videos with a shorter timer, in seconds, stay covered until they are opened. */
const coveredBelow = 60;

/** maxInvitations limits the invitations from one user that wait for their `start`. */
const maxInvitations = 10;

/** maxUnacknowledged limits the payloads that wait for the other device, below the size of its mailbox. */
const maxUnacknowledged = 5000;

/** ackDelay lets one `ack` cover several payloads. */
const ackDelay = second / 4;

export const secretChats = (ctx: Context) => [...ctx.chats.values()].filter(isSecretChat);

function create(ctx: Context, peer: string, start: Pick<Secret, 'id' | 'state' | 'device' | 'pass'>): SecretChat {
  const counters = { queued: 0, sent: 0, acked: 0, received: 0, attempts: 0, resendAt: 0 };
  const secret = { ...start, ...counters, since: Date.now(), timer: 0, read: 0, peerRead: 0, peerDelivered: 0 };
  const id = -1 - Number.parseInt(hex(randomBytes(6)), 16);
  const chat = { id, peer, cursor: 0, seen: 0, secret: { ...secret, settings: {} } };
  ctx.saveChat(chat);
  return chat;
}

export function startChat(ctx: Context, peer: string): number {
  if (peer === ctx.me) throw new EngineError('conflict', 'peer_has_no_device');
  const chat = create(ctx, peer, { id: randomId(), state: 'inviting' });
  enqueue(ctx, chat, { type: 'start' }); // Delivered once a device accepts.
  return chat.id;
}

export async function closeChat(ctx: Context, chat: SecretChat) {
  await removeRows(ctx, chat, {}, 'everyone');
  Object.assign(chat.secret, { state: 'closed', removed: true, since: Date.now() });
  chat.draft = undefined;
  enqueue(ctx, chat, { type: 'close' });
}

/** tell queues a payload, unless the chat has ended. */
function tell(ctx: Context, chat: SecretChat, payload: Parameters<typeof enqueue>[2]) {
  if (chat.secret.state !== 'closed') enqueue(ctx, chat, payload);
}

/** sendPayload stores and queues a message, an edit or a reaction. It marks the messages up to `lastSeen` as read. */
export async function sendPayload(ctx: Context, chat: SecretChat, fields: { type: string }, lastSeen = 0) {
  const { secret } = chat;
  const reason = ctx.blockOf(chat)?.reason ?? (secret.queued - secret.acked >= maxUnacknowledged && 'mailbox_full');
  if (reason === 'closed') throw new EngineError('denied', 'secret_chat_closed');
  if (reason) throw new EngineError('blocked', reason);
  await requireUnlimited(ctx, chat);
  const isMessage = fields.type === 'message';
  const json = encodePayload({ ...fields, ...(isMessage && { at: Date.now(), ttl_seconds: secret.timer }) });
  const payload = parsePayload(json) as PayloadOf<'message' | 'edit' | 'reaction'>;
  await markRead(ctx, chat, lastSeen);
  const n = enqueue(ctx, chat, payload, isMessage ? chat.cursor + 1 : undefined);
  const { seq, at } = await append(ctx, chat, { by: ctx.me, payload: json, n }, payload);
  return { seq, at };
}

const isShortLived = ({ content, ttl_seconds = 0 }: Pick<Row, 'content' | 'ttl_seconds'>) =>
  ttl_seconds > 0 && ttl_seconds < coveredBelow && Boolean(content?.image ?? content?.video ?? content?.album);

async function append(
  ctx: Context,
  chat: SecretChat,
  fields: Pick<Row, 'by' | 'payload' | 'n'>,
  payload: PayloadOf<'message' | 'edit' | 'reaction'>,
): Promise<Row> {
  const row: Row = { ...fields, seq: ++chat.cursor, at: Date.now() };
  if (payload.type === 'message') {
    chat.secret[row.by === ctx.me ? 'wrote' : 'peerWrote'] = true;
    row.at = Math.min(payload.at || row.at, row.at);
    row.ttl_seconds = payload.ttl_seconds || undefined;
    row.covered = (row.by !== ctx.me && isShortLived(payload)) || undefined;
  }
  await addPayload(ctx, chat, row, payload, true);
  ctx.saveChat(chat);
  return row;
}

/**
 * timerStart returns when a message's timer starts, in Unix ms. `readAt` is from the reader's clock, so it counts only
 * between the message's time and now.
 */
export const timerStart = (sentAt: number, now: number, readAt = now): number =>
  Math.min(Math.max(readAt, sentAt), now);

async function startTimer(ctx: Context, chat: SecretChat, row: Row, readAt?: number) {
  if (!row.ttl_seconds || row.expires_at) return;
  const expires_at = timerStart(row.at, Date.now(), readAt) + row.ttl_seconds * second;
  await saveRow(ctx, chat, { ...row, covered: undefined, expires_at });
}

/**
 * startTimers starts the timers of an author's messages that have been read. It returns the last message that needs
 * a receipt. With read receipts off, only timed messages do, so that they also disappear from the author's device.
 */
async function startTimers(
  ctx: Context,
  chat: SecretChat,
  author: string,
  after: number,
  through: number,
  readAt?: number,
) {
  let last: Row | undefined;
  for await (const row of rowsOf(ctx, chat, { after, before: through + 1 })) {
    if (row.by !== author || row.hidden || !row.id) continue;
    if (ctx.sharesReceipts || row.ttl_seconds) last = row;
    if (!isShortLived(row)) await startTimer(ctx, chat, row, readAt);
  }
  return last;
}

export async function markRead(ctx: Context, chat: SecretChat, seq: number) {
  const through = Math.min(seq, chat.cursor);
  if (through <= chat.secret.read) return;
  const last = await startTimers(ctx, chat, chat.peer, chat.secret.read, through);
  chat.secret.read = through;
  ctx.saveChat(chat);
  if (last) tell(ctx, chat, { type: 'read', target: last.id, at: Date.now() });
}

export async function uncover(ctx: Context, chat: SecretChat, seq: number) {
  const row = await getRow(ctx, chat, seq);
  if (!row?.covered) return;
  await startTimer(ctx, chat, row);
  tell(ctx, chat, { type: 'open', target: row.id, at: Date.now() });
}

export function setTimer(ctx: Context, chat: SecretChat, seconds: number) {
  if (chat.secret.state === 'closed') throw new EngineError('denied', 'secret_chat_closed');
  tell(ctx, chat, JSON.parse(encodePayload({ type: 'timer', id: randomId(), seconds })));
  applyTimer(ctx, chat, seconds, ctx.me);
}

function applyTimer(ctx: Context, chat: SecretChat, seconds: number, by: string) {
  chat.secret.timer = seconds;
  ctx.saveChat(chat);
  ctx.emit(chat, { type: 'AutoDeleteChanged', by, body: { seconds } });
}

/** deleteMessages deletes messages on both devices. */
export async function deleteMessages(ctx: Context, chat: SecretChat, seqs: number[]) {
  const targets: string[] = [];
  for (const seq of seqs) {
    const row = await getRow(ctx, chat, seq);
    if (row) await removeRow(ctx, chat, row, 'everyone');
    if (row?.id) targets.push(row.id);
  }
  while (targets.length) tell(ctx, chat, { type: 'delete', targets: targets.splice(0, maxTargets) });
}

/** clear deletes the messages up to a seq on both devices. */
export async function clear(ctx: Context, chat: SecretChat, through = chat.cursor) {
  if (through >= chat.cursor) {
    await removeRows(ctx, chat, {}, 'everyone');
    return tell(ctx, chat, { type: 'clear' });
  }
  const seqs: number[] = [];
  for await (const row of rowsOf(ctx, chat, { before: through + 1 })) if (!row.hidden) seqs.push(row.seq);
  await deleteMessages(ctx, chat, seqs);
}

/** resendAll answers `kith.retry`. */
export function resendAll(ctx: Context, from: Device) {
  for (const chat of secretChats(ctx)) {
    const { secret } = chat;
    if (secret.state === 'inviting' && chat.peer === from.user) secret.resendAt = 0;
    else if (sameDevice(secret.device, from)) Object.assign(secret, { sent: secret.acked, owesAnswer: true });
    else continue;
    ctx.saveChat(chat);
    scheduleDelivery(ctx, chat);
  }
}

/** Flags say which restrictions the server has put on an envelope. See Mailbox.Read. */
export type Flags = { keys_only?: boolean; pass_only?: boolean; blocked?: boolean; limited?: boolean };

/** The payloads that a limit stops. A block also stops `timer`, which adds a notice. Deletions and receipts still apply. */
const contentTypes = ['message', 'edit', 'reaction'];

/** receiveSecret handles a `kith.secret` event. It must not call the server. */
export async function receiveSecret(ctx: Context, from: Device, event: OlmContent<'kith.secret'>, flags: Flags) {
  const chat = secretChats(ctx).find((c) => c.secret.id === event.chat && c.peer === from.user);
  const json = JSON.stringify(event.payload);
  const payload = parsePayload(json);
  const passOnly = flags.pass_only || flags.blocked;
  if (passOnly && (payload?.type === 'invite' || chat?.secret.state === 'accepting')) return; // A pass starts no chat.
  if (!chat && payload?.type === 'invite' && from.user !== ctx.me) return accept(ctx, from, event.chat, payload.pass);
  if (chat?.secret.state === 'inviting' && payload?.type === 'accept') {
    Object.assign(chat.secret, { state: 'open', device: from, pass: payload.pass, attempts: 0 });
    ctx.setBlock(chat, undefined);
    ctx.saveChat(chat);
    return scheduleDelivery(ctx, chat);
  }
  if (!chat || !sameDevice(chat.secret.device, from)) {
    const isAnswer = payload?.type === 'ack' || (payload?.type === 'close' && !event.n);
    return (
      isAnswer || flags.blocked || refuse(ctx, from, event.chat, payload?.type === 'accept' ? payload.pass : undefined)
    );
  }
  if (payload?.type === 'ack') return acknowledge(ctx, chat, payload.through);
  if (payload?.type === 'close' && !event.n) return endChat(ctx, chat);
  const isContent = contentTypes.includes(event.payload.type);
  const isAfterGap = event.n > chat.secret.received + 1;
  if (flags.limited && !chat.secret.wrote && (isContent || isAfterGap)) return; // It stays undelivered.
  if (flags.blocked) {
    // An answer would show the message as delivered.
    chat.secret.blockedThrough = Math.max(chat.secret.blockedThrough ?? 0, event.n);
  } else if (isAfterGap) {
    return requestRetry(ctx, from.user, 'gap');
  } else {
    chat.secret.owesAnswer = true;
    scheduleDelivery(ctx, chat, ackDelay);
  }
  const isNext = event.n === chat.secret.received + 1;
  if (isNext) chat.secret.received++;
  ctx.saveChat(chat);
  if (isNext && payload?.type === 'close') return closed(ctx, chat, from);
  if ((isContent || payload?.type === 'timer') && event.n <= (chat.secret.blockedThrough ?? 0)) return;
  if (isNext && chat.secret.state !== 'closed') await apply(ctx, chat, payload, json, event.payload.type);
}

async function accept(ctx: Context, device: Device, id: string, pass?: string) {
  const waiting = secretChats(ctx).filter((c) => c.peer === device.user && c.secret.state === 'accepting');
  if (waiting.length >= maxInvitations) await endChat(ctx, waiting.sort((a, b) => a.secret.since - b.secret.since)[0]!);
  const chat = create(ctx, device.user, { id, state: 'accepting', device, pass });
  chat.secret.owesAnswer = true;
  ctx.saveChat(chat);
  scheduleDelivery(ctx, chat);
}

/** closed handles the other user's `close`. The device stays bound, so that the payload is acknowledged. */
async function closed(ctx: Context, chat: SecretChat, from: Device) {
  await removeRows(ctx, chat, {}, 'everyone');
  await endChat(ctx, chat);
  if (!ctx.chats.has(chat.id)) return;
  Object.assign(chat.secret, { device: from, acked: chat.secret.queued, since: Date.now() });
  ctx.saveChat(chat);
}

async function apply(ctx: Context, chat: SecretChat, payload: Payload | undefined, json: string, type: string) {
  const { secret, peer } = chat;
  if (payload?.type === 'start') secret.state = 'open';
  if (secret.state !== 'open') return;
  if (!payload && type === 'message')
    await saveRow(ctx, chat, { seq: ++chat.cursor, at: Date.now(), by: peer, status: 'invalid' }, true);
  switch (payload?.type) {
    case 'message':
    case 'edit':
    case 'reaction':
      await append(ctx, chat, { by: peer, payload: json }, payload);
      break;
    case 'read': {
      const through = (await getEntry(ctx, chat, payload.target))?.seq ?? 0;
      await startTimers(ctx, chat, ctx.me, secret.peerRead, through, payload.at);
      secret.peerRead = Math.max(secret.peerRead, through);
      break;
    }
    case 'open': {
      const row = await findRow(ctx, chat, payload.target);
      if (row?.by === ctx.me) await startTimer(ctx, chat, row, payload.at);
      break;
    }
    case 'timer':
      applyTimer(ctx, chat, payload.seconds, peer);
      break;
    case 'delete':
      for (const target of payload.targets) {
        const row = await findRow(ctx, chat, target);
        if (row) await removeRow(ctx, chat, row, 'everyone');
      }
      break;
    case 'clear':
      await removeRows(ctx, chat, {}, 'everyone');
  }
  ctx.saveChat(chat);
}
