// Sends payloads to encrypted conversations.

import type { SendRequest, SendResponse } from '../../types.ts';
import type { Chat, Context } from './context.ts';
import { base64, commit, randomBytes, randomId } from './crypto.ts';
import { EngineError, hasReason, isRefusal } from './errors.ts';
import { putUntil, type Reader } from './history.ts';
import { day } from './jobs.ts';
import type { Olm } from './olm.ts';
import { rosterOf } from './receive.ts';
import { keyOf } from './store.ts';

/** A Megolm session is replaced before the library's own limits, beyond which it panics. */
const sessionLimit = { messages: 100, age: 6 * day };

/** maxRosterChanges limits how often one call encrypts a payload again. The caller can then retry. */
const maxRosterChanges = 3;

/** sentTtl is how long an unanswered request is kept. The server deduplicates requests for a day. */
const sentTtl = 2 * day;

interface Sent {
  request: SendRequest;
  readers: Reader[];
}

export type SendOptions = Pick<SendRequest, 'auto_delete_seconds' | 'silent' | 'last_seen_seq' | 'epoch'> & {
  quiet: boolean;
};

/** sendPayload sends a payload once, however often it is called with the same ID. */
export async function sendPayload(
  ctx: Context,
  olm: Olm,
  chat: Chat,
  id: string,
  payload: string,
  options: SendOptions,
): Promise<SendResponse> {
  const key = keyOf('sent', chat.id, id);
  for (let attempt = 0; attempt <= maxRosterChanges; attempt++) {
    let sent = await ctx.store.get<Sent>(key);
    if (!sent) putUntil(ctx, key, (sent = await encrypt(ctx, olm, chat, payload, options)), sentTtl);
    try {
      return await ctx.call('Messages.Send', sent.request);
    } catch (error) {
      if (isRefusal(error)) ctx.store.delete(key);
      if (!hasReason(error, 'roster_changed')) throw error;
      ctx.rosters.delete(chat.id);
    }
  }
  throw new EngineError('offline', 'roster_changed');
}

async function encrypt(ctx: Context, olm: Olm, chat: Chat, payload: string, options: SendOptions): Promise<Sent> {
  const { version = 0 } = await rosterOf(ctx, olm, chat);
  const users = chat.users ?? [];
  const roster = JSON.stringify([version, users]);
  let session = ctx.sessions.get(chat.id);
  if (session?.roster !== roster) await refreshMembers(ctx, olm, chat);
  const block = ctx.blockOf(chat);
  if (block) {
    ctx.rosters.delete(chat.id);
    ctx.sessions.delete(chat.id);
    throw new EngineError('blocked', block.reason);
  }
  if (
    session?.roster !== roster ||
    session.messages >= sessionLimit.messages ||
    Date.now() - session.createdAt > sessionLimit.age
  ) {
    ctx.sessions.delete(chat.id);
    session = { roster, messages: 0, createdAt: Date.now() };
    await olm.startSession(chat.id, users);
    ctx.sessions.set(chat.id, session);
  }
  session.messages++;
  const key = base64(randomBytes(32));
  const { quiet, ...rest } = options;
  const ciphertext = await olm.encrypt(chat.id, payload, key);
  const encrypted = { ciphertext, roster: version, commitment: await commit(payload, key), quiet };
  const readers = users.flatMap((user): Reader[] => {
    const masterKey = ctx.masterKeyOf(user);
    return masterKey ? [[user, masterKey]] : [];
  });
  return { readers, request: { conversation_id: chat.id, request_id: randomId(), content: { encrypted }, ...rest } };
}

/** refreshMembers fetches the members' keys, and updates the reason why the conversation cannot send. */
export async function refreshMembers(ctx: Context, olm: Olm, chat: Chat) {
  await rosterOf(ctx, olm, chat);
  await olm.fetchKeys(chat.users ?? []);
  const unreachable = chat.peer && !olm.devicesOf(chat.peer)?.length;
  ctx.setBlock(chat, unreachable ? { reason: 'no_device', users: [chat.peer!] } : undefined);
}
