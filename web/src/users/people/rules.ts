// The privacy rules that control who can see and contact the user.

import type { PrivacyAction, Audience, PrivacySetting } from '@kith/sdk/types';
import { userResource, type Action } from '../../store/resource.ts';
import { offers } from '../../store/features.ts';
import { hasOwnPage } from '../../store/follows.ts';
import { privacyRuleUsers } from '../../slots/settings.ts';

/** The audiences from widest to narrowest. Each includes all later ones. */
export const audiences = ['EVERYBODY', 'ACQUAINTED', 'CONTACTS', 'FRIENDS', 'NOBODY'] as const;
export type RuleAudience = (typeof audiences)[number];

export const visibilityActions = [
  'SEE_PROFILE',
  'SEE_BIO',
  'SEE_PRESENCE',
  'SEE_NUMBER',
  'SEE_GENDER',
  'SEE_FOLLOWS',
  'SEE_NEARBY',
  'SEE_LIVE',
  'CREDIT',
  'SHOW_TO_ASSISTANT',
] as const satisfies PrivacyAction[];
export const contactActions = [
  'SEND_MESSAGE',
  'CALL',
  'CALL_DIRECTLY',
  'INVITE',
  'FOLLOW',
  'FIND_BY_NUMBER',
  'FIND_BY_NAME',
] as const satisfies PrivacyAction[];
export type RuleAction = (typeof visibilityActions | typeof contactActions)[number];

export type Rules = readonly PrivacySetting[];

/** applyAction optimistically applies a pending action to the rules. */
export function applyAction(rules: Rules, { method, request }: Action): Rules {
  if (method !== 'Privacy.Set') return rules;
  return rules.map((r) => (r.act === request.act ? { ...r, audience: request.audience } : r));
}

/** The user's privacy rules. Empty until loaded. */
export const rules = userResource<Rules>({
  key: 'rules',
  initial: [],
  apply: applyAction,
  events: ['PrivacyChanged'],
  fetcher: async (call) => (await call('Privacy.Get', {})).settings ?? [],
});

export const ruleFor = (act: PrivacyAction) => rules.value.find((r) => r.act === act);
/** asksGender reports whether profiles have a gender. If not, the server omits its rule. */
export const asksGender = () => Boolean(ruleFor('SEE_GENDER'));

/** The rules that only optional features use. */
const featureRules: PrivacyAction[] = ['CALL', 'CALL_DIRECTLY', 'SEE_LIVE', 'SEE_NEARBY', 'SHOW_TO_ASSISTANT'];

/** isRuleOffered is false if a rule is about a feature that is not available, such as calls or followers. */
export function isRuleOffered(act?: PrivacyAction): boolean {
  if (act && featureRules.includes(act)) return Boolean(privacyRuleUsers.first(act));
  if (act === 'FOLLOW') return offers('followers');
  if (act === 'SEE_FOLLOWS') return hasOwnPage();
  return act !== 'FIND_BY_NUMBER' || offers('phone_numbers');
}

export const setAudience = (act: PrivacyAction, audience: Audience) =>
  void rules.mutate('Privacy.Set', { act, audience }).catch(() => {}); // The outbox reports the error.

/** Whether the user sends read receipts, or undefined while loading. */
export const sharesReadReceipts = userResource<boolean | undefined>({
  key: 'sharing',
  initial: undefined,
  events: ['SharingChanged'],
  fetcher: async (call) => (await call('Receipts.Sharing', {})).on ?? false,
  apply: (on, { method, request }) => (method === 'Receipts.SetSharing' ? (request.on ?? false) : on),
});
