// A date of a meetup in one row, and the parts that larger views share with it.

import { signal } from '@preact/signals';
import type { MeetupItem } from '../api/types.gen.ts';
import { toDeviceDelay, serverNow } from '../store/time.ts';
import { cachedFormatter } from '../i18n/all.ts';
import { toDate } from './upcoming.ts';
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

/** now is the server's time. What reads it is drawn again as time passes. */
export function now() {
  void ticks.value;
  return serverNow();
}

export const isOver = (g: MeetupItem) => g.ends_at! <= now();
export const isActive = (g: MeetupItem) => !g.cancelled && !isOver(g);

/** isFull says whether somebody with so many guests must wait. They also must while seats are kept for the first who waits: nobody overtakes. */
export const isFull = ({ seats = 0, going = 0, waiting = 0 }: MeetupItem, guests = 0) =>
  seats > 0 && (going + guests >= seats || waiting > 0);

export const keyOf = (g: MeetupItem) => `${g.conversation_id} ${g.seq} ${g.date}`;

export const joinWithDots = (...parts: unknown[]) => parts.filter(Boolean).join(' · ');

/** DateBadge is a leaf of a calendar. Within the coming week it has the weekday, otherwise the month. The date is written beside it, too. */
export function DateBadge({ of: g, lit, top }: { of: MeetupItem; lit?: boolean; top?: 'weekday' | 'month' }) {
  const at = g.starts_at!;
  const above = top ?? (!isOver(g) && at - now() < 6 * day ? 'weekday' : 'month');
  return (
    <span class={`leaf${g.cancelled ? ' off' : lit && !isOver(g) ? ' lit' : ''}`} aria-hidden="true">
      <span>{cachedFormatter(at, `leaf ${above}`, { [above]: 'short' })}</span>
      <b>{new Date(at).getDate()}</b>
    </span>
  );
}

/** seatsLabel says how many seats are left, if they are limited. */
export const seatsLabel = (g: MeetupItem) =>
  isFull(g) ? strings.full : g.seats ? strings.seatsLeft(g.seats - (g.going ?? 0)) : '';

/** statusLabel is what matters most to this reader about a date. */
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
  away?: boolean; // It stands among those of other tribes, so it says where it is from.
  brief?: boolean; // There is room for two lines only.
  top?: 'weekday';
}

/** MeetupRow leads to its date. It asks the server nothing, so a list may have many. */
export function MeetupRow({ item: g, away, brief, top }: RowProps) {
  return (
    <a class={brief ? 'dated' : 'dated roomy'} href={toDate(g)}>
      <DateBadge of={g} top={top} lit={!brief && (g.organises || g.mine?.state === 'GOING')} />
      <span class="grow">
        <b class={g.cancelled ? 'cut struck' : 'cut'} dir="auto">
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
        <span class={g.cancelled ? 'small wrong' : 'small faint'}>{statusLabel(g)}</span>
      </span>
    </a>
  );
}
