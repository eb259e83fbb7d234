// Reads local history. These functions change nothing, so they do not wait for other jobs or for the network.

import type { DialogItem, HistoryRequest, HistoryResponse, SharedFilesRequest } from '../../types.ts';
import type { ChatState, Evidence, SearchHit, SearchQuery } from './api.ts';
import { searchableText } from './content.ts';
import { isSecretChat, type Chat, type Context, type SecretChat } from './context.ts';
import { countReactions, getRow, rowsOf, toEvent, type Row } from './history.ts';
import { keyStep, type Range } from './store.ts';

const pageSize = { normal: 50, largest: 200 };
const limitOf = (limit?: number) => Math.min(limit || pageSize.normal, pageSize.largest);

/** take returns the first messages in a range that match a filter. */
async function take(ctx: Context, chat: Chat, range: Range, limit: number, matches = (_: Row): unknown => true) {
  const rows: Row[] = [];
  for await (const row of rowsOf(ctx, chat, range)) if (!row.hidden && matches(row) && rows.push(row) >= limit) break;
  return rows;
}

const toEvents = (ctx: Context, chat: Chat, rows: Row[]) => Promise.all(rows.map((row) => toEvent(ctx, chat, row)));

/** history answers Messages.History. */
export async function history(ctx: Context, chat: Chat, request: HistoryRequest): Promise<HistoryResponse> {
  const { before, after, at } = request;
  const limit = limitOf(request.limit);
  const at_seq = at ? (await take(ctx, chat, {}, 1, (row) => row.at >= at))[0]?.seq : undefined;
  const around = request.around ?? at_seq;
  const split = around ?? (after === undefined ? before || Number.MAX_SAFE_INTEGER : after + keyStep);
  const olderLimit = around ? Math.floor(limit / 2) : after === undefined ? limit : 0;
  const older = await take(ctx, chat, { before: split, reverse: true }, olderLimit + 1);
  const newer = await take(ctx, chat, { after: after ?? split - keyStep }, limit - olderLimit + 1);
  const rows = [...older.slice(0, olderLimit).reverse(), ...newer.slice(0, limit - olderLimit)];
  return {
    events: await toEvents(ctx, chat, rows),
    more_before: older.length > olderLimit,
    more_after: newer.length > limit - olderLimit,
    at_seq,
  };
}

/** sharedFiles answers Files.Shared. It omits covered media, which can be opened only in the chat. */
export async function sharedFiles(ctx: Context, chat: Chat, { before, limit }: SharedFilesRequest) {
  const range = { before: before || undefined, reverse: true };
  const rows = await take(ctx, chat, range, limitOf(limit), (row) => row.files && !row.covered && !row.content?.text);
  return { events: await toEvents(ctx, chat, rows), before: rows[limitOf(limit) - 1]?.seq };
}

export async function reactions(ctx: Context, chat: Chat, seqs: number[] = []) {
  const rows = await Promise.all(seqs.map((seq) => getRow(ctx, chat, seq)));
  const mine = (row: Row) => row.reactions?.find((r) => r.by === ctx.me)?.emojis;
  return {
    messages: rows.flatMap((row) =>
      row?.reactions ? { seq: row.seq, counts: countReactions(row), mine: mine(row) } : [],
    ),
  };
}

export async function reactionActors(ctx: Context, chat: Chat, seq = 0, emoji?: string) {
  const all = (await getRow(ctx, chat, seq))?.reactions ?? [];
  const matching = all.filter((r) => (emoji ? r.emojis.includes(emoji) : r.emojis.length));
  return { actors: matching.map((r) => ({ user_id: r.by, emoji: r.emojis, at: r.at })) };
}

/** fold makes text comparable regardless of case and accents. */
const fold = (text: string) => text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();

export async function search(ctx: Context, { text, conversation_id, by, limit }: SearchQuery): Promise<SearchHit[]> {
  const words = fold(text).split(/\s+/).filter(Boolean);
  const matches = (row: Row) => {
    const haystack = row.content && !row.covered && (!by || row.by === by) && fold(searchableText(row.content));
    return haystack && words.every((word) => haystack.includes(word));
  };
  const hits: SearchHit[] = [];
  for (const chat of [...ctx.chats.values()]) {
    if (conversation_id && chat.id !== conversation_id) continue;
    const rows = await take(ctx, chat, { reverse: true }, limitOf(limit), matches);
    for (const message of await toEvents(ctx, chat, rows)) hits.push({ conversation_id: chat.id, message });
  }
  return hits.sort((a, b) => b.message.at! - a.message.at!).slice(0, limitOf(limit));
}

export async function evidence(ctx: Context, chat: Chat, seq: number): Promise<Evidence | undefined> {
  const row = await getRow(ctx, chat, seq);
  const source = row?.edit ?? row;
  return source?.payload
    ? { seq: source.seq, payload: source.payload, key: source.key, content: row!.content }
    : undefined;
}

/** chatState returns undefined for a secret chat that the user must not see. */
export async function chatState(ctx: Context, chat: Chat): Promise<ChatState | undefined> {
  if (chat.secret?.removed || (chat.secret?.state === 'accepting' && !chat.secret.revealed)) return undefined;
  const kept = await take(ctx, chat, { reverse: true }, 1, (row) => !row.revoked);
  const [last] = await toEvents(ctx, chat, kept.length ? kept : await take(ctx, chat, { reverse: true }, 1));
  const { id, peer, users: members, newMembers, notices, draft } = chat;
  const state = { id, peer, members, newMembers, notices, block: ctx.blockOf(chat), draft, last };
  if (isSecretChat(chat)) return { ...state, timer: chat.secret.timer, dialog: await dialogOf(ctx, chat) };
  return chat.inactive && last ? { ...state, former: formerDialog(chat, Math.ceil(last.seq!)) } : state;
}

const formerDialog = ({ id, peer, name }: Chat, head: number): DialogItem => ({
  conversation_id: id,
  peer,
  info: { type: peer ? 'DIRECT' : 'GROUP', name, encrypted: true },
  state: { head, read: head },
});

/** maxUnread limits the work of counting a secret chat's unread messages. */
const maxUnread = 1000;

export const countUnread = async (ctx: Context, chat: SecretChat) =>
  (await take(ctx, chat, { after: chat.secret.read }, maxUnread, (row) => row.by !== ctx.me)).length;

async function dialogOf(ctx: Context, chat: SecretChat): Promise<DialogItem> {
  const { since, settings, read, peerRead, peerDelivered } = chat.secret;
  const unread = await countUnread(ctx, chat);
  return {
    conversation_id: chat.id,
    peer: chat.peer,
    joined_at: since,
    settings,
    info: { type: 'DIRECT', encrypted: true },
    state: {
      head: chat.cursor,
      read,
      unread,
      peer_read: ctx.sharesReceipts ? peerRead : 0,
      peer_delivered: peerDelivered,
    },
  };
}
