// Whom the person knows: who has a direct with them, or is in a small group with them. Only
// these can be invited, and the server wants to know from where.

import { computed, signal } from '@preact/signals';
import { call } from '../api/socket.ts';
import { isAssistant, type Dialog } from '../store/dialog.ts';
import { fetchAllPages } from '../store/resource.ts';
import { enqueue } from '../store/outbox.ts';
import { chats, dialogs, me } from '../store/state.ts';

/** So many of the latest groups are looked at, if they have no more members than one page. */
const latest = 20;
const page = 200;

/** So many are offered; the others are found by their usernames. */
const offered = 300;

/** groups are those in which somebody is, by user id. */
const groups = signal<ReadonlyMap<string, readonly number[]>>(new Map());
const asked = new Set<number>();

/** loadAcquaintances finds out who is in the latest groups. */
export async function loadAcquaintances() {
  const some = chats.value.filter((d) => d.info?.type === 'GROUP' && (d.info.members ?? 0) <= page).slice(0, latest);
  await Promise.allSettled(some.map(meetIn)); // What fails is asked again next time.
}

/** sharedGroup looks through all groups that make people acquaintances, until it finds somebody. */
export async function sharedGroup(user: string): Promise<number | undefined> {
  for (const d of dialogs.value.values()) {
    if (!commonGroups(user).length && d.info?.type === 'GROUP' && !d.info.large) await meetIn(d);
  }
  return commonGroups(user)[0]?.conversation_id;
}

async function meetIn({ conversation_id = 0 }: Dialog) {
  if (asked.has(conversation_id)) return;
  const members = await fetchAllPages((cursor) =>
    call('Groups.Members', { conversation_id, cursor, limit: page }).then((r) => ({ ...r, items: r.members ?? [] })),
  );
  asked.add(conversation_id);
  const next = new Map(groups.value);
  for (const { user_id = '' } of members) next.set(user_id, [...new Set(next.get(user_id)).add(conversation_id)]);
  groups.value = next;
}

/** acquaintances are those with whom the person talks, the latest first, then those whom they know from groups. */
export const acquaintances = computed(() => {
  const known = new Set([...chats.value.flatMap((d) => d.peer ?? []), ...groups.value.keys()]);
  known.delete(me.value);
  return [...known].filter((id) => !isAssistant(id)).slice(0, offered);
});

/** commonGroups are the groups in which somebody else is, too. Those of tribes come last: in an open tribe they make nobody an acquaintance. */
export const commonGroups = (user: string): Dialog[] =>
  (groups.value.get(user) ?? [])
    .flatMap((id) => dialogs.value.get(id) ?? [])
    .sort((a, b) => Math.sign(a.info?.parent_id ?? 0) - Math.sign(b.info?.parent_id ?? 0));

/** InviteResult are those who are not in a group or channel yet: they decide themselves, or may not come. */
export interface InviteResult {
  invited: readonly string[];
  refused: readonly string[];
}

/** invite brings people into a group or channel, and returns who is not there yet. */
export async function invite(conversation_id: number, users: readonly string[]): Promise<InviteResult> {
  const directs = new Set([...dialogs.value.values()].map((d) => d.peer));
  const from = (user: string) =>
    directs.has(user)
      ? 0
      : (commonGroups(user).find((d) => d.conversation_id !== conversation_id)?.conversation_id ?? 0);
  const ways = [...new Set(users.map(from))];
  const replies = ways.map((via) =>
    enqueue('Groups.Invite', { conversation_id, user_ids: users.filter((u) => from(u) === via), ...(via && { via }) }),
  );
  const answers = await Promise.all(replies);
  return { invited: answers.flatMap((r) => r.invited ?? []), refused: answers.flatMap((r) => r.refused ?? []) };
}
