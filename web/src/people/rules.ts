// By which rules others see and reach the person.

import type { PrivacyAction, Audience, PrivacySetting } from '../api/types.gen.ts';
import { userResource, type Action } from '../store/resource.ts';

/** Each audience contains those after it. */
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
export const contactActions = ['SEND_MESSAGE', 'INVITE', 'FOLLOW', 'FIND_BY_NUMBER'] as const satisfies PrivacyAction[];
export type RuleAction = (typeof visibilityActions | typeof contactActions)[number];

export type Rules = readonly PrivacySetting[];

/** applyAction is what the rules are when the person has done something. */
export function applyAction(rules: Rules, { method, request }: Action): Rules {
  if (method !== 'Privacy.Set') return rules;
  return rules.map((r) => (r.act === request.act ? { ...r, audience: request.audience } : r));
}

/** rules are empty until they are known. */
export const rules = userResource<Rules>({
  key: 'rules',
  first: [],
  after: applyAction,
  events: ['PrivacyChanged'],
  ask: async (call) => (await call('Privacy.Get', {})).settings ?? [],
});

export const ruleFor = (act: PrivacyAction) => rules.value.find((r) => r.act === act);
export const setAudience = (act: PrivacyAction, audience: Audience) =>
  void rules.does('Privacy.Set', { act, audience }).catch(() => {}); // The page shows the server's sentence.

/** sharesReadReceipts says whether others see how far the person has read; undefined: not known yet. */
export const sharesReadReceipts = userResource<boolean | undefined>({
  key: 'sharing',
  first: undefined,
  events: ['SharingChanged'],
  ask: async (call) => (await call('Receipts.Sharing', {})).on ?? false,
  after: (on, { method, request }) => (method === 'Receipts.SetSharing' ? (request.on ?? false) : on),
});
