// Delivers the payloads of secret chats in order, and resends them until they are acknowledged.

import type { SendBlock } from './api.ts';
import type { Context, Device, SecretChat } from './context.ts';
import { randomId } from './crypto.ts';
import { EngineError, hasReason, ignoreRefusal } from './errors.ts';
import { backoff, day, minute, second } from './jobs.ts';
import type { Olm, Outgoing } from './olm.ts';
import { tagOf } from './secret-mute.ts';
import { keyOf } from './store.ts';

/** Queued is a payload that the other device has not acknowledged. `seq` is set for a message. */
export interface Queued {
  n: number;
  payload: { type: string };
  seq?: number;
}

const resendDelay = { first: 10 * second, longest: day };

/** How long to wait after an invitation could not reach the peer. The delay grows with the age of the chat. */
const blockedDelay = { first: 2 * second, longest: 60 * minute };

/** How long to wait after the other device's mailbox was full. */
const fullDelay = { first: 2 * second, longest: 5 * minute };

/** How long a chat waits for an invitation to be answered, or for its `close` to be acknowledged. */
const answerTimeout = 30 * day;

/** payloadsPerJob limits how long one chat keeps other jobs waiting. */
const payloadsPerJob = 25;

/** The shortest time between two `kith.retry` events to one user, by their cause. */
const retryInterval = { failure: minute, gap: 5 * second };

/** enqueue numbers a payload and stores it for delivery. It returns the number. */
export function enqueue(
  ctx: Context,
  chat: SecretChat,
  payload: { type: string; [field: string]: unknown },
  seq?: number,
) {
  const n = ++chat.secret.queued;
  ctx.store.put(keyOf('queue', chat.id, n), { n, seq, payload: { id: randomId(), ...payload } });
  ctx.saveChat(chat);
  scheduleDelivery(ctx, chat);
  return n;
}

export const scheduleDelivery = (ctx: Context, chat: SecretChat, delay = 0) =>
  ctx.schedule(`deliver ${chat.id}`, (olm) => deliver(ctx, olm, chat), delay);

const secretEvent = (to: Device, chat: string, n: number, payload: object, more?: Partial<Outgoing>): Outgoing => ({
  to,
  type: 'kith.secret',
  content: { chat, n, payload: { id: randomId(), ...payload } },
  ...more,
});

/** refuse tells a device that a chat does not exist here. */
export function refuse(ctx: Context, to: Device, chat: string, pass?: string) {
  const close = secretEvent(to, chat, 0, { type: 'close' }, { pass });
  ctx.schedule(`refuse ${to.address}`, (olm) => olm.send([close]).catch(ignoreRefusal));
}

/** requestRetry asks a user's devices to resend their unacknowledged payloads. */
export function requestRetry(ctx: Context, user: string, cause: keyof typeof retryInterval) {
  const key = `retry ${cause} ${user}`;
  const send = async (olm: Olm) => {
    await olm.fetchKeys([user]);
    const passFor = (to: Device) =>
      [...ctx.chats.values()].find((chat) => chat.secret?.device?.address === to.address)?.secret?.pass;
    const devices = olm.devicesOf(user)!.filter((device) => device.address !== olm.account.address);
    if (cause === 'failure') await olm.renewSessions(devices);
    await olm.send(devices.map((to) => ({ to, type: 'kith.retry', content: {}, pass: passFor(to) })));
    ctx.nextRetry.set(key, Date.now() + retryInterval[cause]);
  };
  ctx.schedule(key, (olm) => send(olm).catch(ignoreRefusal), (ctx.nextRetry.get(key) ?? 0) - Date.now());
}

/** endChat stops all delivery. The chat stays in the list, unless the user never saw it or has removed it. */
export async function endChat(ctx: Context, chat: SecretChat) {
  const { secret } = chat;
  await ctx.store.deleteAll(keyOf('queue', chat.id));
  if (secret.removed || secret.state === 'accepting') {
    await ctx.store.deleteAll(keyOf('id', chat.id));
    return ctx.deleteChat(chat);
  }
  Object.assign(secret, { state: 'closed', device: undefined });
  ctx.saveChat(chat);
}

async function deliver(ctx: Context, olm: Olm, chat: SecretChat) {
  const { secret } = chat;
  if (!ctx.chats.has(chat.id)) return;
  if (secret.state !== 'open' && Date.now() - secret.since > answerTimeout) return endChat(ctx, chat);
  if (secret.removed && (!secret.device || secret.acked === secret.queued)) return endChat(ctx, chat);
  if (ctx.peers.get(chat.peer)?.changed) return revealInvitation(ctx, chat); // Accepting the identity schedules this again.
  try {
    if (secret.state === 'inviting') await invite(ctx, olm, chat);
    else if (secret.device) await sendQueued(ctx, olm, chat, secret.device);
  } catch (error) {
    // A read-only chat ends only on this device. A later `close` would delete the peer's copy.
    if (!secret.removed || !hasReason(error, 'server_key_only')) throw error;
    await endChat(ctx, chat);
  }
}

/** revealInvitation lists an invitation from a changed identity, because it waits until the user accepts that. */
function revealInvitation(ctx: Context, chat: SecretChat) {
  const { secret } = chat;
  if (secret.state !== 'accepting' || secret.revealed) return;
  secret.revealed = true;
  secret.settings = { ...secret.settings, unread_mark: true };
  ctx.saveChat(chat);
}

const passFor = async (ctx: Context, olm: Olm, user_id: string) =>
  (await ctx.call('Mailbox.Pass', { address: olm.account.address, user_id })).pass;

async function invite(ctx: Context, olm: Olm, chat: SecretChat) {
  const { secret } = chat;
  if (secret.resendAt > Date.now()) return scheduleDelivery(ctx, chat, secret.resendAt - Date.now());
  const block = await sendInvitation(ctx, olm, chat);
  ctx.setBlock(chat, block);
  if (block) {
    const waited = Date.now() - secret.since;
    return scheduleDelivery(ctx, chat, Math.min(blockedDelay.first + waited / 2, blockedDelay.longest));
  }
  secret.resendAt = Date.now() + backoff(secret.attempts++, resendDelay);
  ctx.saveChat(chat);
  scheduleDelivery(ctx, chat, secret.resendAt - Date.now());
}

/** sendInvitation sends `invite` to each of the peer's devices, or returns why it cannot reach them. */
async function sendInvitation(ctx: Context, olm: Olm, { peer, secret }: SecretChat): Promise<SendBlock | undefined> {
  await olm.fetchKeys([peer]);
  const devices = olm.devicesOf(peer) ?? [];
  if (ctx.peers.get(peer)?.changed) return { reason: 'identity_changed', users: [peer] };
  if (!devices.length) return { reason: 'no_device', users: [peer] };
  const payload = { type: 'invite', pass: await passFor(ctx, olm, peer) };
  const notify = !secret.attempts;
  // A device that could not decrypt the invitation has no pass, so it may be unable to say so.
  if (secret.attempts) await olm.renewSessions(devices);
  const { needsRequest } = await olm.send(devices.map((to) => secretEvent(to, secret.id, 0, payload, { notify })));
  return needsRequest ? { reason: 'needs_request' } : undefined;
}

/** retryInvitation soon repeats an invitation that could not reach the peer. */
export function retryInvitation(ctx: Context, chat: SecretChat) {
  if (chat.secret.state === 'inviting' && ctx.blocks.has(chat.id)) scheduleDelivery(ctx, chat, second);
}

/**
 * sendQueued sends the payloads that are due. After a timeout it resends only the last one: the other device
 * either acknowledges it, or notices the gap and asks for the rest.
 */
async function sendQueued(ctx: Context, olm: Olm, chat: SecretChat, to: Device) {
  const { secret } = chat;
  const { id, pass } = secret;
  const timedOut = secret.sent > secret.acked && secret.sent === secret.queued && secret.resendAt <= Date.now();
  const events: Outgoing[] = [];
  const tag = await tagOf(to.address, id);
  let sent = Math.max(secret.acked, timedOut ? secret.sent - 1 : secret.sent);
  for await (const [, { n, payload }] of ctx.store.scan<Queued>(keyOf('queue', chat.id), { after: sent })) {
    sent = n;
    const notify = payload.type === 'message' && !timedOut;
    events.push(secretEvent(to, id, n, payload, { pass, ...(notify && { notify, tag }) }));
    if (events.length === payloadsPerJob) break;
  }
  const hasPayloads = events.length > 0;
  if (secret.owesAnswer) events.push(secretEvent(to, id, 0, await answerOf(ctx, olm, chat), { pass }));
  if (events.length) {
    const { missing, full } = await olm.send(events);
    ctx.setBlock(chat, full.length ? { reason: 'mailbox_full', users: [chat.peer] } : undefined);
    if (missing.length && (await isGone(olm, to))) return endChat(ctx, chat);
    if (missing.length || full.length) return scheduleDelivery(ctx, chat, backoff(secret.attempts++, fullDelay));
    if (hasPayloads)
      secret.resendAt = Date.now() + backoff(timedOut ? ++secret.attempts : secret.attempts, resendDelay);
    Object.assign(secret, { sent, owesAnswer: false });
    ctx.saveChat(chat);
  }
  if (secret.acked < secret.queued)
    scheduleDelivery(ctx, chat, secret.sent < secret.queued ? 0 : secret.resendAt - Date.now());
}

const answerOf = async (ctx: Context, olm: Olm, { peer, secret }: SecretChat) =>
  secret.state === 'accepting'
    ? { type: 'accept', pass: await passFor(ctx, olm, peer) }
    : { type: 'ack', through: secret.received };

/**
 * requireUnlimited fails if a limit on the user's account keeps them from writing in a chat. Only the server knows
 * whether the two users are strangers, so the device asks by sending an `ack`.
 */
export async function requireUnlimited(ctx: Context, { secret }: SecretChat) {
  if (!ctx.limited || !ctx.olm || secret.peerWrote || secret.state !== 'open') return;
  const ack = { type: 'ack', through: secret.received };
  const { needsRequest } = await ctx.olm.send([secretEvent(secret.device!, secret.id, 0, ack, { pass: secret.pass })]);
  if (needsRequest) throw new EngineError('denied', 'account_limited');
}

export const sameDevice = (a: Device | undefined, b: Device) =>
  a?.user === b.user && a.address === b.address && a.olmKey === b.olmKey;

async function isGone(olm: Olm, device: Device): Promise<boolean> {
  await olm.fetchKeys([device.user]);
  return !olm.devicesOf(device.user)!.some((other) => sameDevice(other, device));
}

/** acknowledge drops the payloads that the other device has stored. */
export async function acknowledge(ctx: Context, chat: SecretChat, through: number) {
  const { secret } = chat;
  if (through <= secret.acked || through > secret.queued) return;
  for await (const [key, { seq }] of ctx.store.scan<Queued>(keyOf('queue', chat.id), { before: through + 1 })) {
    ctx.store.delete(key);
    secret.peerDelivered = seq ?? secret.peerDelivered;
  }
  Object.assign(secret, { acked: through, sent: Math.max(secret.sent, through), attempts: 0 });
  ctx.saveChat(chat);
  scheduleDelivery(ctx, chat);
}
