// Acquaintances are users who share a direct chat or a small group with the current user. Only
// acquaintances can be invited, and the invitation must name the shared group if there is no direct chat.

import { computed, signal } from '@preact/signals';
import { call } from '../api/socket.ts';
import { isAssistant, type Dialog } from './dialog.ts';
import { fetchAllPages } from './resource.ts';
import { enqueue } from './outbox.ts';
import { chats, dialogs, me } from './state.ts';

/** Number of recent groups to scan. Groups with more than one page of members are skipped. */
const latest = 20;
const page = 200;

/** Maximum number of suggested users. Other users can be found by username. */
const offered = 300;

/** IDs of shared groups, keyed by user ID. */
const groups = signal<ReadonlyMap<string, readonly number[]>>(new Map());
const requested = new Set<number>();

/** loadAcquaintances fetches the members of recently active groups. */
export async function loadAcquaintances() {
  const some = chats.value.filter((d) => d.info?.type === 'GROUP' && (d.info.members ?? 0) <= page).slice(0, latest);
  await Promise.allSettled(some.map(meetIn)); // Failed groups are retried on the next call.
}

/**
 * sharedGroup returns the ID of a small group shared with `user`, fetching member lists until it finds
 * one.
 */
export async function sharedGroup(user: string): Promise<number | undefined> {
  for (const d of dialogs.value.values()) {
    if (!commonGroups(user).length && d.info?.type === 'GROUP' && !d.info.large) await meetIn(d);
  }
  return commonGroups(user)[0]?.conversation_id;
}

async function meetIn({ conversation_id = 0 }: Dialog) {
  if (requested.has(conversation_id)) return;
  const members = await fetchAllPages((cursor) =>
    call('Groups.Members', { conversation_id, cursor, limit: page }).then((r) => ({ ...r, items: r.members ?? [] })),
  );
  requested.add(conversation_id);
  const next = new Map(groups.value);
  for (const { user_id = '' } of members) next.set(user_id, [...new Set(next.get(user_id)).add(conversation_id)]);
  groups.value = next;
}

/** acquaintances lists direct chat peers, most recent first, followed by members of shared groups. */
export const acquaintances = computed(() => {
  const known = new Set([...chats.value.flatMap((d) => d.peer ?? []), ...groups.value.keys()]);
  known.delete(me.value);
  return [...known].filter((id) => !isAssistant(id)).slice(0, offered);
});

/**
 * commonGroups returns the known groups shared with `user`. Tribe groups sort last, because sharing a
 * group in an open tribe does not make users acquaintances.
 */
export const commonGroups = (user: string): Dialog[] =>
  (groups.value.get(user) ?? [])
    .flatMap((id) => dialogs.value.get(id) ?? [])
    .sort((a, b) => Math.sign(a.info?.parent_id ?? 0) - Math.sign(b.info?.parent_id ?? 0));

/**
 * InviteResult lists the users who were not added: `invited` users must accept first, and `refused` users
 * are not allowed to join.
 */
export interface InviteResult {
  invited: readonly string[];
  refused: readonly string[];
}

/** invite adds users to a group or channel, and returns the users who could not be added directly. */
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
