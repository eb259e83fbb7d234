// The Activity tab of the People section.

import { useEffect, useRef } from 'preact/hooks';
import type { PersonNotice } from '@kith/sdk/types';
import { formatShortTime, t } from '../../i18n/index.ts';
import { toPerson } from '../../route.ts';
import { nameOf, person } from '../../store/state.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { openSheet } from '../../ui/sheet.tsx';
import { FollowRequests } from './followers.tsx';
import { personNotices } from '../../store/person-notices.ts';
import { strings } from './strings.ts';

/** Activity lists the notices about the people who match a search, and marks all notices as read. */
export function Activity({ matches }: { matches: (user: string) => boolean }) {
  const notices = personNotices.value ?? [];
  const unread = notices.filter((n) => n.unread).map((n) => n.seq!);
  const highlighted = useRef(new Set<number>()).current; // Notices stay highlighted until the tab is closed.
  for (const seq of unread) highlighted.add(seq);
  const through = Math.max(0, ...highlighted);
  useEffect(() => {
    if (!through) return;
    const mark = () => void personNotices.mutate('Notices.MarkPeopleSeen', { through }).catch(() => {});
    if (!document.hidden) return mark();
    addEventListener('visibilitychange', mark, { once: true });
    return () => removeEventListener('visibilitychange', mark);
  }, [through]);
  const shown = notices.filter((n) => matches(n.user_id!));
  if (!shown.length)
    return (
      <div class="empty-state grow">
        <Icon name="bell" />
        <h2>{notices.length ? t.nothingFound : strings.noActivity}</h2>
        <p class="small soft">{strings.noActivityHint}</p>
      </div>
    );
  return (
    <ul class="dialogs scroll" {...rovingTabIndex}>
      {shown.map((n) => (
        <Notice key={n.seq} notice={n} unread={highlighted.has(n.seq!)} />
      ))}
    </ul>
  );
}

function Notice({ notice: { kind, user_id = '', at }, unread }: { notice: PersonNotice; unread: boolean }) {
  const open = (e: Event) => {
    if (kind !== 'FOLLOW_REQUEST') return;
    e.preventDefault();
    openSheet(FollowRequests);
  };
  return (
    <li>
      <a href={toPerson(user_id)} onClick={open} data-item tabIndex={-1}>
        <PersonAvatar id={user_id} />
        <span class="two-line">
          <span>
            <b class="name truncate" dir="auto">
              {nameOf(person(user_id))}
            </b>
            <time>{formatShortTime(at!)}</time>
          </span>
          <span>
            <span class="subtitle truncate">{strings.notices[kind as keyof typeof strings.notices]}</span>
            {unread && <span class="badge dot" role="img" aria-label={t.unreadWord} />}
          </span>
        </span>
      </a>
    </li>
  );
}
