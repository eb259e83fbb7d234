// The person's friends, and how others can become one.

import { computed } from '@preact/signals';
import type { Friend, FriendRulesResponse, FriendRulesRule } from '../api/types.gen.ts';
import { everyPage, mine, type Deed } from '../store/resource.ts';
import { learn, me } from '../store/state.ts';
import { pending } from './pending-friends.ts';

/** after is who the friends are when the person has done something. */
function after(there: readonly Friend[], { method, request }: Deed): readonly Friend[] {
  if (method === 'Friends.Tag')
    return there.map((f) =>
      f.user_id === request.user_id ? { ...f, starred: request.starred, tags: request.tags } : f,
    );
  return method === 'Friends.Remove' ? there.filter((f) => f.user_id !== request.user_id) : there;
}

export const friends = mine<readonly Friend[]>({
  key: 'friends',
  first: [],
  after,
  events: ['FriendChanged', 'FriendTagged'],
  ask: (call) =>
    everyPage(async (cursor) => {
      const { friends: items = [], cursor: next } = await call('Friends.List', { cursor });
      return { items, cursor: next };
    }),
});

const byId = computed(() => new Map(friends.value.map((f) => [f.user_id, f])));
export const friendOf = (id: string) => byId.value.get(id);
export const allTags = computed(() =>
  [...new Set(friends.value.flatMap((f) => f.tags ?? []))].sort((a, b) => a.localeCompare(b)),
);

/** ways are how others can become a friend, from the widest to the narrowest. */
export const ways = ['AT_ONCE', 'CONFIRM', 'REVIEW', 'ANSWER', 'NEVER'] as const satisfies FriendRulesRule[];
export type Way = (typeof ways)[number];

/** way is the person's own; undefined: not known yet. */
export const way = mine<FriendRulesResponse | undefined>({
  key: 'friend rules',
  first: undefined,
  events: ['FriendRulesChanged'],
  after: (there, { method, request }) =>
    method === 'Friends.SetRules'
      ? { rule: request.rule, questions: request.questions?.map((q) => q.question!) }
      : there,
  ask: (call) => call('Friends.Rules', { user_id: me.value }),
});

export const wayOf = ({ rule }: FriendRulesResponse): Way => (rule && rule !== 'RULE_UNSPECIFIED' ? rule : 'CONFIRM');

/** These show at once what they do. If the server refuses, the page shows its sentence. */
export function accept(user_id: string) {
  learn([{ user_id, friend: true }]);
  pending.does('Friends.Accept', { user_id }).catch(() => learn([{ user_id, friend: false }]));
}
export const decline = (user_id: string) => void pending.does('Friends.Decline', { user_id }).catch(() => {});
export const withdraw = (user_id: string) => void pending.does('Friends.Withdraw', { user_id }).catch(() => {});
export const tag = (user_id: string, starred: boolean, tags: string[]) =>
  void friends.does('Friends.Tag', { user_id, starred, tags }).catch(() => {});
export function remove(user_id: string) {
  learn([{ user_id, friend: false }]);
  friends.does('Friends.Remove', { user_id }).catch(() => learn([{ user_id, friend: true }]));
}
