// Answers the API's questions about the members of an encrypted group. The server contributes only details, such as roles.

import type { GroupActivityKind, GroupMember, Methods } from '../../types.ts';
import type { Context, Method, Transport } from './context.ts';
import { EngineError, isRefusal } from './errors.ts';
import { fetchRoster, forgetMember, maxMembers } from './members.ts';

export type GroupRequest = Methods['Groups.Members' | 'Groups.GetMembers' | 'Groups.Remove'][0] & {
  conversation_id: number;
  admins?: boolean;
  cursor?: string;
  user_id?: string;
  user_ids?: string[];
};

/** A chat's notices replace these changes. */
const memberActivity: (GroupActivityKind | undefined)[] = ['JOINED', 'LEFT', 'MEMBERS_ADDED', 'MEMBER_REMOVED'];

/** callGroup must not run in a job, so it gets a transport that commits nothing. */
export async function callGroup(ctx: Context, call: Transport, method: Method, request: GroupRequest) {
  const id = request.conversation_id;
  switch (method) {
    case 'Groups.Get': {
      const group = await call(method, request);
      return { ...group, encrypted: true, members: ctx.chats.get(id)?.users?.length ?? group.members };
    }
    case 'Groups.Activity': {
      const { items = [], ...rest } = await call(method, request);
      // Paging continues from the last item, so a replaced change keeps its place.
      return { ...rest, items: items.map((item) => (memberActivity.includes(item.kind) ? { seq: item.seq } : item)) };
    }
    case 'Groups.Remove': {
      const reply = await call(method, request);
      await ctx.jobs.run(async () => ctx.chats.has(id) && forgetMember(ctx, ctx.chats.get(id)!, request.user_id!));
      return reply;
    }
    default:
      return request.cursor ? { members: [] } : listMembers(ctx, call, request);
  }
}

/** listMembers returns all matching members in one page. */
async function listMembers(ctx: Context, call: Transport, { conversation_id, admins, user_ids }: GroupRequest) {
  const listed = user_ids
    ? call('Groups.GetMembers', { conversation_id, user_ids })
    : call('Groups.Members', { conversation_id, admins, limit: maxMembers });
  const [{ members = [] }, users] = await Promise.all([
    listed.catch(() => ({ members: [] as GroupMember[] })),
    ctx.jobs.run(() => currentMembers(ctx, conversation_id)),
  ]);
  if (!users) return { members }; // Without a roster, nothing is sent to anyone.
  const details = new Map(members.map((member) => [member.user_id!, member]));
  const matches = (user: string) => (user_ids ? user_ids.includes(user) : !admins || details.has(user));
  const inServerOrder = new Set([...details.keys(), ...users].filter((user) => users.includes(user) && matches(user)));
  return { members: [...inServerOrder].map((user_id) => details.get(user_id) ?? { user_id, role: 'MEMBER' }) };
}

/** currentMembers returns the stored members if the server does not answer. */
async function currentMembers(ctx: Context, id: number): Promise<string[] | undefined> {
  const chat = ctx.chats.get(id);
  if (!chat) throw new EngineError('offline', 'chat_not_synced');
  await fetchRoster(ctx, chat).catch((error) => {
    if (!chat.users && !isRefusal(error)) throw error;
  });
  return chat.users;
}
