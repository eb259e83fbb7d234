// The list row for one meetup date, and helpers shared with the larger meetup views.

import { signal } from '@preact/signals';
import type { MeetupItem } from '@kith/sdk/types';
import { toDeviceDelay, serverNow } from '../../store/time.ts';
import { cachedFormatter } from '../../i18n/index.ts';
import { toDate } from '../../store/upcoming-meetups.ts';
import { formatStart, day, minute, formatRange } from './times.ts';
import { strings } from './strings.ts';
import './meetups.css';

let timer = 0;
const ticks = signal(0, {
  watched() {
    timer = self.setInterval(
      () => {
        ticks.value++;
      },
      toDeviceDelay(minute / 2),
    );
  },
  unwatched() {
    clearInterval(timer);
  },
});

/** now returns the server time. Components that call it rerender every 30 seconds. */
export function now() {
  void ticks.value;
  return serverNow();
}

export const isOver = (g: MeetupItem) => g.ends_at! <= now();
export const isActive = (g: MeetupItem) => !g.cancelled && !isOver(g);

/**
 * isFull reports whether a new RSVP with this many guests would be waitlisted. That is always the case
 * when there is a waitlist, because free spots are held for the first user in line.
 */
export const isFull = ({ seats = 0, going = 0, waiting = 0 }: MeetupItem, guests = 0) =>
  seats > 0 && (going + guests >= seats || waiting > 0);

export const keyOf = (g: MeetupItem) => `${g.conversation_id} ${g.seq} ${g.date}`;

export const joinWithDots = (...parts: unknown[]) => parts.filter(Boolean).join(' · ');

/**
 * DateBadge is a calendar icon with the day of the month. It shows the weekday for dates in the coming
 * week, and the month otherwise. It is hidden from screen readers because the adjacent text repeats the
 * date.
 */
export function DateBadge({ of: g, lit, top }: { of: MeetupItem; lit?: boolean; top?: 'weekday' | 'month' }) {
  const at = g.starts_at!;
  const above = top ?? (!isOver(g) && at - now() < 6 * day ? 'weekday' : 'month');
  return (
    <span class={`date-badge${g.cancelled ? ' off' : lit && !isOver(g) ? ' highlighted' : ''}`} aria-hidden="true">
      <span>{cachedFormatter(at, `leaf ${above}`, { [above]: 'short' })}</span>
      <b>{new Date(at).getDate()}</b>
    </span>
  );
}

/** seatsLabel returns "Full" or the number of spots left, or an empty string if there is no limit. */
export const seatsLabel = (g: MeetupItem) =>
  isFull(g) ? strings.full : g.seats ? strings.seatsLeft(g.seats - (g.going ?? 0)) : '';

/**
 * statusLabel returns a one-line status of a meetup date for the current user, such as "You’re going · 5
 * going".
 */
export function statusLabel(g: MeetupItem): string {
  const { going = 0, mine: { state, place = 0 } = {} } = g;
  if (g.cancelled) return strings.calledOff;
  if (isOver(g)) return joinWithDots(strings.over, going && strings.went(going));
  if (state === 'WAITING') return joinWithDots(strings.full, strings.youWait(place));
  if (state === 'REMOVED_BY_ORGANISER') return strings.turnedAway;
  const own = g.organises
    ? strings.youOrganise
    : state === 'GOING'
      ? strings.youGo
      : state === 'MAYBE' && strings.youMay;
  return own
    ? joinWithDots(own, going && strings.going(going))
    : joinWithDots(going ? strings.going(going) : strings.nobodyYet, seatsLabel(g));
}

interface RowProps {
  item: MeetupItem;
  away?: boolean; // Show the tribe's name, for lists that span several tribes.
  brief?: boolean; // Use the compact two-line layout.
  top?: 'weekday';
}

/** MeetupRow links to one date of a meetup. It makes no requests, so it is cheap to use in long lists. */
export function MeetupRow({ item: g, away, brief, top }: RowProps) {
  return (
    <a class={brief ? 'meetup-row' : 'meetup-row spacious'} href={toDate(g)}>
      <DateBadge of={g} top={top} lit={!brief && (g.organises || g.mine?.state === 'GOING')} />
      <span class="grow">
        <b class={g.cancelled ? 'truncate strikethrough' : 'truncate'} dir="auto">
          {g.title}
        </b>
        {brief ? (
          <span class="sr">{formatStart(g.starts_at!)}</span>
        ) : (
          <span class="small soft">
            {formatRange(g)}
            {away && g.tribe && (
              <>
                {' '}
                · <bdi>{g.tribe}</bdi>
              </>
            )}
          </span>
        )}
        <span class={g.cancelled ? 'small error-text' : 'small faint'}>{statusLabel(g)}</span>
      </span>
    </a>
  );
}
