// Repairs messages that a device could not decrypt, by asking their author to resend them over Olm.

import type { Chat, Context, Device } from './context.ts';
import { commit } from './crypto.ts';
import { ignoreRefusal } from './errors.ts';
import { getRow, type Reader } from './history.ts';
import { backoff, day, hour, second } from './jobs.ts';
import type { Olm, Outgoing } from './olm.ts';
import { maxTargets, type OlmContent } from './payload.ts';
import { acceptPlaintext, scheduleRepair, type Waiting } from './receive.ts';
import { keyOf } from './store.ts';

/** repairWindow is how long a message is asked for, and how long its sender answers. */
const repairWindow = 30 * day;
const askDelay = { first: 5 * second, longest: 6 * hour };

/** repair decrypts the waiting messages whose keys have arrived, and asks for the others when they are due. */
export async function repair(ctx: Context, olm: Olm, chat: Chat) {
  const wanted = new Map<string, Waiting[]>();
  let next = Infinity;
  for await (const [key, waiting] of ctx.store.scan<Waiting>(keyOf('waiting', chat.id))) {
    const row = await getRow(ctx, chat, waiting.seq);
    const plain = row?.ciphertext && (await olm.decrypt(chat.id, row.by, row.ciphertext));
    if (plain) await acceptPlaintext(ctx, chat, row, plain);
    else if (row?.status !== 'waiting' || Date.now() - waiting.since > repairWindow) ctx.store.delete(key);
    else if (waiting.askAt > Date.now()) next = Math.min(next, waiting.askAt);
    else wanted.set(row.by, [...(wanted.get(row.by) ?? []), waiting]);
  }
  for (const [author, list] of wanted) {
    await ask(olm, chat, author, list).catch(ignoreRefusal);
    for (const waiting of list) {
      waiting.askAt = Date.now() + backoff(waiting.attempts++, askDelay);
      ctx.store.put(keyOf('waiting', chat.id, waiting.seq), waiting);
      next = Math.min(next, waiting.askAt);
    }
  }
  if (next < Infinity) scheduleRepair(ctx, chat, next - Date.now());
}

async function ask(olm: Olm, chat: Chat, author: string, list: Waiting[]) {
  await olm.fetchKeys([author]);
  const devices = olm.devicesOf(author)!.filter((device) => device.address !== olm.account.address);
  const events: Outgoing[] = [];
  for (let i = 0; i < list.length; i += maxTargets) {
    const content = { conversation_id: chat.id, seqs: list.slice(i, i + maxTargets).map((waiting) => waiting.seq) };
    events.push(...devices.map((to) => ({ to, type: 'kith.repair' as const, content })));
  }
  await olm.send(events, chat.id);
}

/**
 * answerRepair resends the messages that this device encrypted for the requester's identity, if its user is still
 * a member. Rows of earlier versions have no `readers`, so they are never resent.
 */
export function answerRepair(ctx: Context, to: Device, { conversation_id, seqs }: OlmContent<'kith.repair'>) {
  const chat = ctx.chats.get(conversation_id);
  if (!chat) return;
  ctx.schedule(`resend ${chat.id} ${to.address} ${seqs[0]}`, async (olm) => {
    if (!chat.users?.includes(to.user)) return;
    await olm.fetchKeys([to.user]); // The device may have been removed since it asked, or the identity replaced.
    const isRequester = ([user, masterKey]: Reader) => user === to.user && masterKey === ctx.masterKeyOf(user);
    const events: Outgoing[] = [];
    for (const seq of new Set(seqs)) {
      const { readers, payload, key, at = 0 } = (await getRow(ctx, chat, seq)) ?? {};
      if (payload && readers?.some(isRequester) && Date.now() - at < repairWindow)
        events.push({ to, type: 'kith.resend', content: { conversation_id, seq, payload, key } });
    }
    if (!events.length) return;
    ctx.sessions.delete(chat.id);
    await olm.send(events, chat.id).catch(ignoreRefusal);
  });
}

/** acceptResend fills a placeholder, if the payload is from its author and matches its commitment. */
export async function acceptResend(ctx: Context, from: Device, resend: OlmContent<'kith.resend'>) {
  const chat = ctx.chats.get(resend.conversation_id);
  const row = chat && (await getRow(ctx, chat, resend.seq));
  if (row?.status !== 'waiting' || row.by !== from.user) return;
  if ((await commit(resend.payload, resend.key)) === row.commitment) await acceptPlaintext(ctx, chat!, row, resend);
}
