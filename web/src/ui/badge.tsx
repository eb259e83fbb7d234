// The badge next to a user's name, such as the "verified" or "scam" mark set by the operator.

import type { PersonItem } from '@kith/sdk/types';
import { isBot } from '../store/dialog.ts';
import { t } from '../i18n/index.ts';
import { Icon } from './icons.tsx';

export type BadgeKind = Exclude<NonNullable<PersonItem['mark']>, 'MARK_UNSPECIFIED'>;
const icons = {
  VERIFIED: 'verified',
  STAFF: 'staff',
  SCAM: 'warn',
  FAKE: 'warn',
  ASSISTANT: 'ask',
  BOT: 'bot',
} as const;

export function UserBadge({ of }: { of?: PersonItem }) {
  const mark = of?.assistant ? 'ASSISTANT' : ((of?.mark as BadgeKind | undefined) ?? (isBot(of?.user_id) && 'BOT'));
  if (!mark) return null;
  return (
    <span class={icons[mark] === 'warn' ? 'mark bad' : 'mark'} title={t.marks[mark]}>
      <Icon name={icons[mark]} small />
      <span class="sr">{t.marks[mark]}</span>
    </span>
  );
}
