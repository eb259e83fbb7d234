// A link in the navigation rail.

import type { VNode } from 'preact';
import { formatNumber, t } from '../i18n/index.ts';
import { Icon, type IconName } from '../ui/icons.tsx';

interface Props {
  href: string;
  icon: IconName;
  title: string;
  isCurrent: boolean;
  /** A count, or true for a dot. */
  badge?: number | boolean;
  /** What a screen reader says after the count. The default is "unread". */
  badgeLabel?: string;
}

export function NavTab({ href, icon, title, isCurrent, badge, badgeLabel = t.unreadWord }: Props): VNode {
  return (
    <a class="rail-link" href={href} aria-current={isCurrent ? 'page' : undefined}>
      <Icon name={icon} />
      <span>{title}</span>
      {badge ? (
        <span class={badge === true ? 'badge dot' : 'badge'}>
          {badge !== true && formatNumber(badge)}
          <span class="sr"> {badgeLabel}</span>
        </span>
      ) : null}
    </a>
  );
}
