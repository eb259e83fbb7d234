// Encrypts messages between two devices in a call. The call's signaling carries them, so nothing is stored.

import type { Context, Device } from './context.ts';
import { parseJson, unsealText } from './crypto.ts';
import { EngineError } from './errors.ts';
import { readyOlm } from './methods.ts';
import { envelope, parse } from './payload.ts';
import { requestRetry } from './secret-queue.ts';

function requireAccepted(ctx: Context, user: string) {
  if (ctx.peers.get(user)?.changed) throw new EngineError('denied', 'identity_changed');
}

export async function callDevice(ctx: Context, conversation: number, user: string, address: string) {
  const olm = readyOlm(ctx);
  const pinned = ctx.chats.get(conversation)?.peer;
  if (pinned && pinned !== user) throw new EngineError('denied', 'peer_has_no_device');
  await olm.fetchKeys([user]);
  requireAccepted(ctx, user);
  const device = olm.devicesOf(user)?.find((d) => d.address === address);
  if (!device) throw new EngineError('denied', 'peer_has_no_device');
  return device;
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
