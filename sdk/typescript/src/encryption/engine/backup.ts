// Exports and imports the history of encrypted conversations. Backups are encrypted to the recovery key, so
// only the user's own devices can write them.

import { identityToRecipient } from 'age-encryption';
import { recoveryKeyOf } from './account.ts';
import type { Chat, Context } from './context.ts';
import { fromUtf8, parseJson, seal, unseal } from './crypto.ts';
import { EngineError } from './errors.ts';
import { addPayload, getEntry, getRow, rowsOf, waitingKey, type Row } from './history.ts';
import { parsePayload } from './payload.ts';
import { distrustHistory, scheduleCatchUp, syncDialogs } from './receive.ts';

interface Backup {
  format: typeof format;
  /** All encrypted conversations, so that a device that restores them need not ask the server which they are. */
  chats: { id: number; peer?: string; rows: Row[] }[];
}

const format = 'kith-history-1';

export const sealData = async (ctx: Context, data: Uint8Array | string) =>
  (await seal(await identityToRecipient(recoveryKeyOf(ctx)), data))!;

export async function unsealData(ctx: Context, data: Uint8Array) {
  const plain = await unseal(recoveryKeyOf(ctx), data);
  if (!plain) throw new EngineError('invalid', 'decryption_failed');
  return plain;
}

export async function exportHistory(ctx: Context) {
  const backup: Backup = { format, chats: [] };
  for (const chat of [...ctx.chats.values()].filter((c) => !c.secret && !c.unconfirmed)) {
    const rows: Row[] = [];
    for await (const row of rowsOf(ctx, chat)) {
      const { seq, at, by, commitment, payload, key, content, edit, reactions } = row;
      if (content && payload && !row.auto_delete_seconds)
        rows.push({ seq, at, by, commitment, payload, key, content: edit && content, edit, reactions });
    }
    backup.chats.push({ id: chat.id, peer: chat.peer, rows });
  }
  const messages = backup.chats.reduce((sum, chat) => sum + chat.rows.length, 0);
  return { data: await sealData(ctx, JSON.stringify(backup)), messages };
}

/** importHistory restores the messages of the conversations that the user is still in. */
export async function importHistory(ctx: Context, data: Uint8Array): Promise<number> {
  const plain = await unseal(recoveryKeyOf(ctx), data);
  const backup = plain && (parseJson(fromUtf8(plain)) as Backup | undefined);
  if (backup?.format !== format) throw new EngineError('invalid', 'invalid_backup');
  await syncDialogs(ctx);
  let imported = 0;
  for (const { id, peer, rows } of backup.chats) {
    const chat = ctx.chats.get(id);
    if (!chat) ctx.saveChat({ id, peer, cursor: 0, seen: 0, inactive: true });
    if (!chat || chat.secret || chat.inactive) continue;
    chat.peer = peer ?? chat.peer;
    for (const row of rows) if (await importRow(ctx, chat, row)) imported++;
    ctx.changes.reloaded.add(id);
    distrustHistory(ctx, chat); // Removes the messages that were deleted after the backup.
    scheduleCatchUp(ctx, chat);
  }
  return imported;
}

async function importRow(ctx: Context, chat: Chat, row: Row): Promise<boolean> {
  const payload = parsePayload(row.payload ?? '');
  if (payload?.type !== 'message' || (await getEntry(ctx, chat, payload.id))?.seq) return false;
  const local = await getRow(ctx, chat, row.seq);
  if (local && !(local.status && local.commitment === row.commitment)) return false;
  ctx.store.delete(waitingKey(chat, row.seq));
  await addPayload(ctx, chat, row, payload, false);
  return true;
}
