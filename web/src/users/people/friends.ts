// The user's friends and friend request policy.

import { computed } from '@preact/signals';
import type { Friend, FriendRulesResponse, FriendRulesRule } from '@kith/sdk/types';
import { fetchAllPages, userResource, type Action } from '../../store/resource.ts';
import { updatePeople, me } from '../../store/state.ts';
import { pendingFriends } from '../../store/pending-friends.ts';
import { offers } from '../../store/features.ts';

/** applyAction optimistically applies a pending action to the friend list. */
function applyAction(existing: readonly Friend[], { method, request }: Action): readonly Friend[] {
  if (method === 'Friends.Tag')
    return existing.map((f) =>
      f.user_id === request.user_id ? { ...f, starred: request.starred, tags: request.tags } : f,
    );
  return method === 'Friends.Remove' ? existing.filter((f) => f.user_id !== request.user_id) : existing;
}

export const friends = userResource<readonly Friend[]>({
  key: 'friends',
  initial: [],
  apply: applyAction,
  events: ['FriendChanged', 'FriendTagged'],
  fetcher: (call) =>
    fetchAllPages(async (cursor) => {
      const { friends: items = [], cursor: next } = await call('Friends.List', { cursor });
      return { items, cursor: next };
    }),
});

const byId = computed(() => new Map(friends.value.map((f) => [f.user_id, f])));
export const friendOf = (id: string) => byId.value.get(id);
export const allTags = computed(() =>
  [...new Set(friends.value.flatMap((f) => f.tags ?? []))].sort((a, b) => a.localeCompare(b)),
);

/** The friend request policies, from least to most restrictive. */
export const friendPolicies = ['AT_ONCE', 'CONFIRM', 'REVIEW', 'ANSWER', 'NEVER'] as const satisfies FriendRulesRule[];
export type FriendPolicy = (typeof friendPolicies)[number];

/** The current user's policy, or undefined while loading. */
export const friendPolicy = userResource<FriendRulesResponse | undefined>({
  key: 'friend rules',
  initial: undefined,
  events: ['FriendRulesChanged'],
  apply: (existing, { method, request }) =>
    method === 'Friends.SetRules'
      ? {
          rule: request.rule,
          questions: request.questions?.map((q) => q.question!),
          images: request.questions?.map((q) => q.image ?? ''),
        }
      : existing,
  fetcher: (call) => call('Friends.Rules', { user_id: me.value }),
});

export const friendPolicyOf = ({ rule }: FriendRulesResponse): FriendPolicy =>
  rule && rule !== 'RULE_UNSPECIFIED' ? rule : 'CONFIRM';

/** accept accepts a friend request optimistically, and rolls back if the server rejects the call. */
export function accept(user_id: string) {
  updatePeople([{ user_id, friend: true }]);
  pendingFriends.mutate('Friends.Accept', { user_id }).catch(() => updatePeople([{ user_id, friend: false }]));
}
export const decline = (user_id: string) => void pendingFriends.mutate('Friends.Decline', { user_id }).catch(() => {});
export const withdraw = (user_id: string) =>
  void pendingFriends.mutate('Friends.Withdraw', { user_id }).catch(() => {});
export const tag = (user_id: string, starred: boolean, tags: string[]) =>
  void friends.mutate('Friends.Tag', { user_id, starred, tags }).catch(() => {});
export function remove(user_id: string) {
  updatePeople([{ user_id, friend: false }]);
  friends.mutate('Friends.Remove', { user_id }).catch(() => updatePeople([{ user_id, friend: true }]));
}

/** usesFriends reports whether the tenant offers friends, or the user has some from before it stopped. */
export const usesFriends = () => offers('friends') || friends.value.length > 0;
