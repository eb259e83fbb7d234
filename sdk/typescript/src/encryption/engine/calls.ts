// Encrypts messages between two devices in a call. The call's signaling carries them, so nothing is stored.

import type { Chat, Context, Device } from './context.ts';
import { parseJson, unsealText } from './crypto.ts';
import { EngineError } from './errors.ts';
import { fetchRoster } from './members.ts';
import { readyOlm } from './methods.ts';
import { envelope, parse } from './payload.ts';
import { requestRetry } from './secret-queue.ts';

function requireAccepted(ctx: Context, user: string) {
  if (ctx.peers.get(user)?.changed) throw new EngineError('denied', 'identity_changed');
}

export async function callDevice(ctx: Context, conversation: number, user: string, address: string) {
  const olm = readyOlm(ctx);
  const chat = ctx.chats.get(conversation);
  if (chat && !(await canRead(ctx, chat, user))) throw new EngineError('denied', 'peer_has_no_device');
  await olm.fetchKeys([user]);
  requireAccepted(ctx, user);
  const device = olm.devicesOf(user)?.find((d) => d.address === address);
  if (!device) throw new EngineError('denied', 'peer_has_no_device');
  return device;
}

/** canRead reports whether a user may have a conversation's keys. A new member causes a notice first. */
async function canRead(ctx: Context, chat: Chat, user: string) {
  if (chat.peer) return chat.peer === user;
  await fetchRoster(ctx, chat);
  return chat.users!.includes(user);
}

export async function encryptForCall(ctx: Context, to: Device, content: object) {
  const [body] = await readyOlm(ctx).encryptEvents([{ to, type: 'kith.call', content }]);
  requireAccepted(ctx, to.user);
  if (!body) throw new EngineError('denied', 'peer_has_no_device');
  return body;
}

export async function decryptFromCall(ctx: Context, from: Device, body: string) {
  const olm = readyOlm(ctx);
  requireAccepted(ctx, from.user);
  const opened = parse(envelope, parseJson(await unsealText(olm.account.addressKey, body).catch(() => '')));
  const result = opened && (await olm.receive(from.user, opened.content));
  if (result === 'failed')
    requestRetry(ctx, from.user, 'failure'); // Replaces a broken session for the next call.
  else if (result?.event.type === 'kith.call' && result.from.olmKey === from.olmKey) return result.event.content;
  throw new EngineError('invalid', 'decryption_failed');
}
