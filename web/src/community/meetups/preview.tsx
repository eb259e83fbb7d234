// Meetup previews for the activity list and for posts shared in chats. Both hold only a reference, so the
// meetup is fetched on demand.

import { call } from '../../api/socket.ts';
import type { PostNotice } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { toTribe } from '../../route.ts';
import { dialog } from '../../store/state.ts';
import { formatShortTime } from '../../i18n/index.ts';
import { activity } from '../../store/tribe-activity.ts';
import { useQuery } from '../../store/queries.ts';
import { toDate, affectsMeetup } from '../../store/upcoming-meetups.ts';
import { joinWithDots, isActive, DateBadge, statusLabel } from './row.tsx';
import { formatStart, formatRange } from './times.ts';
import { strings } from './strings.ts';

const useMeetup = (conversation_id: number, seq: number, date?: number) =>
  useQuery(
    async () => (await call('Meetups.Get', { conversation_id, seq, date })).meetup!,
    (event) => affectsMeetup(event, conversation_id, seq),
  )[0].value;

/**
 * MeetupNotice is an activity item that links to the meetup's date, or to the tribe's Events tab if the
 * post is unavailable.
 */
export function MeetupNotice({ notice, title }: { notice: PostNotice; title: string }) {
  const { conversation_id = 0, seq = 0, date, at = 0, starts_at, unread } = notice;
  const g = useMeetup(conversation_id, seq, date);
  const seen = () => {
    if (g === null && unread) void activity.mutate('Notices.MarkSeen', { conversation_id, seq }).catch(() => {});
  }; // If the post is available, opening it marks the notice as seen.
  return (
    <a href={g === null ? toTribe(conversation_id, 'events') : toDate(g ?? notice)} onClick={seen}>
      {g ? (
        <DateBadge of={g} lit />
      ) : (
        <i class="avatar add gone">
          <Icon name="event" />
        </i>
      )}
      <span class="grow">
        <b>{title}</b>
        <span class="small soft line-clamp" dir="auto">
          {g
            ? joinWithDots(g.title, formatStart(g.starts_at!))
            : g === null
              ? joinWithDots(dialog(conversation_id)?.info?.name, starts_at ? formatStart(starts_at) : strings.isGone)
              : '…'}
        </span>
      </span>
      <time class="small faint">{formatShortTime(at)}</time>
    </a>
  );
}

export function SharedMeetup({ conversation, seq, plain }: { conversation: number; seq: number; plain: string }) {
  const g = useMeetup(conversation, seq);
  return g === undefined ? null : (
    <a class="shared-preview" href={toTribe(conversation, seq)} tabIndex={-1}>
      {g && <DateBadge of={g} lit />}
      {g ? (
        <span class="grow">
          <b class="truncate" dir="auto">
            {g.title}
          </b>
          <span class="small truncate">{formatRange(g)}</span>
          <span class={g.cancelled ? 'small error-text truncate' : 'small soft truncate'} dir="auto">
            {isActive(g) ? g.tribe : statusLabel(g)}
          </span>
        </span>
      ) : (
        <span class="line-clamp" dir="auto">
          {plain}
        </span>
      )}
    </a>
  );
}
