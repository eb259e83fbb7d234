// Prompts that lead to Settings > Premium from a locked feature or a limit.

import { call, type KithError } from '../../api/socket.ts';
import type { GetPremiumResponse, PremiumLimit } from '@kith/sdk/types';
import type { VNode } from 'preact';
import { formatBytes, formatNumber } from '../../i18n/index.ts';
import { toSettings } from '../../route.ts';
import { lastError } from '../../store/outbox.ts';
import { closeSheet, confirm } from '../../ui/sheet.tsx';
import { premium } from '../../store/premium.ts';
import { strings } from './strings.ts';

const limitsByReason: Record<string, string> = {
  too_many_pinned_dialogs: 'max_pinned_dialogs',
  bio_too_long: 'max_bio_chars',
};

export const formatLimit = (limit: PremiumLimit, tier: 'standard' | 'premium') =>
  (limit.name!.endsWith('_bytes') ? formatBytes : formatNumber)(limit[tier] ?? 0);

/** describeUpgrade says how Premium would raise one of the user's limits, if it would. */
function describeUpgrade({ active, limits }: GetPremiumResponse, name: string) {
  const limit = limits?.find((l) => l.name === name);
  return limit && !active ? strings.raises(formatLimit(limit, 'standard'), formatLimit(limit, 'premium')) : '';
}

function prompt(title: string, explanation: string) {
  confirm(title, explanation, strings.learnMore, () => location.assign(toSettings('premium')), undefined, 'main');
}

/** requirePremium reports whether the user can use a feature. If not, it offers Premium. */
export async function requirePremium(feature: 'translation' | 'transcription') {
  const { enabled, active } = await call('Premium.Get', {});
  if (!enabled || active) return true;
  prompt(strings.features[feature].name, strings.required);
  return false;
}

/** offerHigherLimit replaces the toast of a limit error with an offer, if Premium raises that limit. */
export async function offerHigherLimit({ reason = '' }: KithError) {
  const name = limitsByReason[reason];
  const upgrade = name && describeUpgrade(await call('Premium.Get', {}), name);
  if (!upgrade) return;
  lastError.value = '';
  prompt(strings.limitReached, upgrade);
}

/** PremiumHint is like offerHigherLimit for a screen that already shows the limit. */
export function PremiumHint({ limit }: { limit: string }) {
  const upgrade = describeUpgrade(premium.value, limit);
  return upgrade ? (
    <p class="small soft">
      {upgrade}{' '}
      <a href={toSettings('premium')} onClick={closeSheet}>
        {strings.learnMore}
      </a>
    </p>
  ) : null;
}

/** PremiumDeletionNote says what deleting the account does to the user's subscription. */
export function PremiumDeletionNote(): VNode | null {
  const { state, active } = premium.value;
  const subscribed = state && state !== 'AWAITING_CHECKOUT';
  if (!subscribed && !active) return null;
  return <p class="small">{subscribed ? strings.endsWithAccount : strings.lostWithAccount}</p>;
}
