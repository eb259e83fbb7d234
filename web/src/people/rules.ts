// By which rules others see and reach the person.

import type { PrivacyAction, Audience, PrivacySetting } from '../api/types.gen.ts';
import { mine, type Deed } from '../store/resource.ts';

/** Each audience contains those after it. */
export const audiences = ['EVERYBODY', 'ACQUAINTED', 'CONTACTS', 'FRIENDS', 'NOBODY'] as const;
export type Chosen = (typeof audiences)[number];

export const seeing = [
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
export const reaching = ['SEND_MESSAGE', 'INVITE', 'FOLLOW', 'FIND_BY_NUMBER'] as const satisfies PrivacyAction[];
export type Ruled = (typeof seeing | typeof reaching)[number];

export type Rules = readonly PrivacySetting[];

/** after is what the rules are when the person has done something. */
export function after(rules: Rules, { method, request }: Deed): Rules {
  if (method !== 'Privacy.Set') return rules;
  return rules.map((r) => (r.act === request.act ? { ...r, audience: request.audience } : r));
}

/** rules are empty until they are known. */
export const rules = mine<Rules>({
  key: 'rules',
  first: [],
  after,
  events: ['PrivacyChanged'],
  ask: async (call) => (await call('Privacy.Get', {})).settings ?? [],
});

export const ruleFor = (act: PrivacyAction) => rules.value.find((r) => r.act === act);
export const choose = (act: PrivacyAction, audience: Audience) =>
  void rules.does('Privacy.Set', { act, audience }).catch(() => {}); // The page shows the server's sentence.

/** sharing says whether others see how far the person has read; undefined: not known yet. */
export const sharing = mine<boolean | undefined>({
  key: 'sharing',
  first: undefined,
  events: ['SharingChanged'],
  ask: async (call) => (await call('Receipts.Sharing', {})).on ?? false,
  after: (on, { method, request }) => (method === 'Receipts.SetSharing' ? (request.on ?? false) : on),
});
