// Decides who can read a conversation. `chat.users` is the only list that the engine encrypts for, and every change
// of it is stored with a notice, before any key can leave. Member lists on screen come from it too, because a server could
// make its own list differ.

import type { RosterResponse } from '../../types.ts';
import type { Chat, Context } from './context.ts';
import { EngineError, hasReason, ignoreRefusal } from './errors.ts';

/** maxMembers is the protocol's limit on a group. A longer roster could not be checked by the user. */
export const maxMembers = 100;

/** maxNotices limits the notices of a chat. Older ones are dropped, but `newMembers` still has their users. */
const maxNotices = 50;

/** maxNewMembers limits the users that wait for an acknowledgment. Beyond it, the oldest former members are dropped. */
const maxNewMembers = 2 * maxMembers;

export const isUserId = (id: unknown): id is string => typeof id === 'string' && id !== '';

/** changesMembers reports whether an event of the server announces a join or a departure. */
export const changesMembers = ({ type }: { type: string }) => /^Members?(Joined|Left|Removed)$/.test(type);

/** fetchRoster asks the server for a conversation's members, and adopts them. A direct chat keeps its two users. */
export async function fetchRoster(ctx: Context, chat: Chat, address?: string): Promise<RosterResponse> {
  const roster = await ctx.call('Encryption.Roster', { conversation_id: chat.id, address }).catch((error) => {
    if (!hasReason(error, 'chat_not_encrypted')) throw error;
    if (ctx.chats.has(chat.id)) ctx.saveChat(Object.assign(chat, { refused: true }));
    throw new EngineError('denied', 'encryption_refused');
  });
  const users = [...new Set([ctx.me, ...(chat.peer ? [chat.peer] : (roster.user_ids ?? []))])];
  if (users.length > maxMembers || !users.every(isUserId)) throw new EngineError('offline', 'invalid_roster');
  Object.assign(chat, { refused: undefined, unconfirmed: undefined });
  setMembers(ctx, chat, users);
  return roster;
}

/** scheduleRoster updates a conversation's members soon, so that the user sees a change before they write. */
export function scheduleRoster(ctx: Context, chat: Chat) {
  ctx.jobs.schedule(`roster ${chat.id}`, async () => {
    if (ctx.chats.has(chat.id)) await fetchRoster(ctx, chat).catch(ignoreRefusal);
  });
}

/** forgetMember applies the user's own removal of a member. If the server keeps them, they return with a notice. */
export function forgetMember(ctx: Context, chat: Chat, user: string) {
  if (chat.peer || !chat.users || user === ctx.me) return;
  const others = chat.users.filter((other) => other !== user);
  setMembers(ctx, chat, others);
}

/** repeatNotice reports the members that the user has already acknowledged as new again. */
export function repeatNotice(ctx: Context, chat: Chat) {
  const acknowledged = (chat.users ?? []).filter((user) => user !== ctx.me && !chat.newMembers?.includes(user));
  if (!acknowledged.length) return;
  addNotice(ctx, chat, acknowledged, []);
  ctx.saveChat(chat);
}

function setMembers(ctx: Context, chat: Chat, users: string[]) {
  const before = (chat.notices && chat.users) || [ctx.me]; // A chat stored without `notices` has announced no member.
  const added = users.filter((user) => !before.includes(user));
  const removed = before.filter((user) => !users.includes(user));
  chat.users = users;
  if (!chat.peer && (added.length || removed.length)) addNotice(ctx, chat, added, removed);
  ctx.saveChat(chat);
}

function addNotice(ctx: Context, chat: Chat, added: string[], removed: string[]) {
  ctx.rosters.delete(chat.id);
  ctx.sessions.delete(chat.id);
  const notice = { at: Date.now(), after: Math.max(chat.cursor, chat.seen), added, removed };
  chat.notices = [...(chat.notices ?? []), notice].slice(-maxNotices);
  const unacknowledged = new Set([...(chat.newMembers ?? []), ...added]);
  for (const user of unacknowledged)
    if (unacknowledged.size > maxNewMembers && !chat.users!.includes(user)) unacknowledged.delete(user);
  chat.newMembers = [...unacknowledged];
  if (added.length) ctx.emit(chat, { type: 'MembersJoined', body: { user_ids: added } });
  for (const user_id of removed) ctx.emit(chat, { type: 'MemberLeft', body: { user_id } });
}
