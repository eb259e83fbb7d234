// The meetup card: time, location, attendees and the user's RSVP.

import { useSignal, type Signal } from '@preact/signals';
import { useEffect, useId, useRef } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { MeetupItem } from '@kith/sdk/types';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { menuPosition } from '../../ui/menu.tsx';
import { MessageText } from '../../components/text/message-text.tsx';
import { readRoute, route } from '../../route.ts';
import { fetchAllPages } from '../../store/resource.ts';
import { useQuery, useRefreshOnScreen } from '../../store/queries.ts';
import { makeTabbable } from '../tribes/common.tsx';
import { Collapsible } from '../tribes/post.tsx';
import { RsvpButtons, Ticket } from './rsvp.tsx';
import { toDate, affectsMeetup } from '../../store/upcoming-meetups.ts';
import { joinWithDots, isActive, isOver, keyOf, DateBadge, now, seatsLabel, statusLabel } from './row.tsx';
import { formatStart, dayOf, formatRange, formatRangeInZone, formatTimeUntil, zoneName } from './times.ts';
import { strings } from './strings.ts';

export interface MeetupState {
  g: MeetupItem;
  renew: () => Promise<void>;
}

/** dateIn returns the date number from the URL if the URL points to this post, and 0 otherwise. */
function dateIn(conversation: number, seq: number): number {
  const [tribe, post, date = ''] = route.value.at === 'tribes' ? route.value.path : [];
  return Number(tribe) === conversation && Number(post) === seq && /^\d\d?$/.test(date) ? Number(date) : 0;
}

/**
 * Meetup renders the meetup card inside a post. It shows the post's text, `plain`, while loading or if the
 * meetup isn't found.
 */
export function Meetup({
  conversation: conversation_id,
  seq,
  whole,
  plain,
}: {
  conversation: number;
  seq: number;
  whole?: boolean;
  plain: string;
}) {
  const named = whole ? dateIn(conversation_id, seq) : 0;
  /**
   * Keep showing the same date after it ends or is canceled, so the card doesn't switch while the user is
   * tapping it.
   */
  const date = useRef(named);
  const [{ value: g }, renew] = useQuery(
    async () => {
      const requestedDate = date.current;
      const get = async (n: number) => (await call('Meetups.Get', { conversation_id, seq, date: n })).meetup!;
      // The date in the URL may not exist.
      const got = await get(requestedDate).catch((error) =>
        requestedDate && !error.retryable ? get(0) : Promise.reject(error),
      );
      if (date.current === requestedDate) date.current = got.date!;
      return got;
    },
    (event) => affectsMeetup(event, conversation_id, seq),
  );
  const choose = (n: number) => {
    if (n && n !== date.current) {
      date.current = n;
      void renew();
    }
  };
  useEffect(() => choose(named), [named]);
  const listed = useSignal(Boolean(whole));
  if (!g)
    return (
      <p class="plain-text" aria-busy={g === undefined}>
        {plain}
      </p>
    );
  const chosen = (other: MeetupItem) => {
    choose(other.date!);
    if (whole) {
      history.replaceState(null, '', toDate(other));
      readRoute();
    }
  };
  return (
    <section class="meetup" aria-label={g.title}>
      <Heading g={g} />
      {g.description && (
        <div>
          <Collapsible whole={whole}>
            <MessageText said={{ text: g.description }} />
          </Collapsible>
        </div>
      )}
      {g.dates! > 1 && <Recurrence g={g} listed={listed} />}
      {g.dates! > 1 && listed.value && <Dates g={g} choose={chosen} />}
      <Place g={g} />
      <AttendeeSummary key={`who ${keyOf(g)}`} g={g} renew={renew} />
      <RsvpButtons key={keyOf(g)} g={g} renew={renew} wishes />
      <Ticket g={g} />
      <Tools g={g} renew={renew} />
    </section>
  );
}

/** NextMeetup is the compact meetup card in a tribe's sidebar. */
export const NextMeetup = ({ g, renew }: MeetupState) => (
  <section class="card meetup" aria-label={strings.next} {...makeTabbable}>
    <Heading g={g} linked />
    <Place g={g} brief />
    <AttendeeSummary g={g} renew={renew} />
    <RsvpButtons g={g} renew={renew} />
  </section>
);

function Heading({ g, linked }: { g: MeetupItem; linked?: boolean }) {
  const [left, existing] = [g.starts_at! - now(), formatRangeInZone(g)];
  return (
    <header>
      <DateBadge of={g} lit />
      <div class="grow">
        <h2 dir="auto" class={g.cancelled ? 'strikethrough' : undefined}>
          {linked ? <a href={toDate(g)}>{g.title}</a> : g.title}
        </h2>
        <p class="small soft">
          <time dateTime={new Date(g.starts_at!).toISOString()}>
            {linked && <span class="sr">{dayOf(g.starts_at!)} </span>}
            {formatRange(g, undefined, !linked)}
          </time>
          {isActive(g) ? '\u00a0· ' : ' '}
          {isActive(g) ? (
            <span class="nowrap">{left > 0 ? formatTimeUntil(left) : strings.underWay}</span>
          ) : (
            <span class={g.cancelled ? 'chip bad' : 'chip'}>{g.cancelled ? strings.calledOff : strings.over}</span>
          )}
        </p>
        {existing && <p class="small faint">{strings.inZone(existing, zoneName(g.zone, g.starts_at))}</p>}
      </div>
    </header>
  );
}

const ruleLabel = () => import('./recurrence/label.tsx');

function Recurrence({ g, listed }: { g: MeetupItem; listed: Signal<boolean> }) {
  return (
    <p class="detail">
      <Icon name="retry" small />
      <span>
        <Lazy load={ruleLabel} name="RuleLabel" props={{ rule: g.recurrence! }} quiet />
        {strings.dateOf(g.date!, g.dates!)}
        {' · '}
        <button
          class="more-link"
          aria-expanded={listed.value}
          onClick={() => {
            listed.value = !listed.value;
          }}
        >
          {strings.allDates}
        </button>
      </span>
    </p>
  );
}

/** Dates lets the user select one date of a recurring meetup. */
function Dates({ g, choose }: { g: MeetupItem; choose: (other: MeetupItem) => void }) {
  const { conversation_id = 0, seq } = g;
  const [{ value: all }] = useQuery(
    () =>
      fetchAllPages(async (cursor) => {
        const page = await call('Meetups.List', { conversation_id, seq, cursor, limit: 50 });
        return { ...page, items: page.meetups ?? [] };
      }),
    (event) => affectsMeetup(event, conversation_id, seq),
  );
  const [group, chosen] = [useId(), useSignal(g.date)]; // Updated optimistically while the selected date loads.
  useEffect(() => {
    chosen.value = g.date;
  }, [g.date]);
  return (
    <div class="series" role="radiogroup" aria-label={strings.allDates}>
      {all?.map((one) => {
        const name = joinWithDots(formatStart(one.starts_at!), statusLabel(one));
        return (
          <label key={one.date} title={name}>
            <DateBadge of={one} top="month" lit={one.date === chosen.value} />
            <input
              type="radio"
              name={group}
              aria-label={name}
              checked={one.date === chosen.value}
              onChange={() => {
                chosen.value = one.date;
                choose(one);
              }}
            />
            {one.mine?.state === 'GOING' && !one.cancelled && (
              <i class="tick">
                <Icon name="check" small />
              </i>
            )}
          </label>
        );
      })}
    </div>
  );
}

function Place({ g, brief }: { g: MeetupItem; brief?: boolean }) {
  const shown = useSignal(false); // Showing the area needs the large H3 library, so wait for a click.
  const [area, withheld] = [!brief && g.area, g.has_address && !g.address && isActive(g)];
  if (!g.address && !withheld && !area) return null;
  const show = () =>
    void import('./area.tsx').then(() => {
      shown.value = true;
    });
  return (
    <div class="detail">
      <Icon name="place" small />
      <div class="grow">
        {g.address && (
          <p class={brief ? 'plain-text line-clamp' : 'plain-text'}>
            <MessageText said={{ text: g.address }} />
          </p>
        )}
        {g.address
          ? !brief && <p class="small faint">{strings.addressForSeated}</p>
          : withheld && <p>{strings.addressWithSeat}</p>}
        {area &&
          (shown.value ? (
            <Lazy key={area} load={() => import('./area.tsx')} name="MeetupArea" props={{ area }} quiet />
          ) : (
            <button class="more-link" onClick={show}>
              {strings.showArea}
            </button>
          ))}
      </div>
    </div>
  );
}

/**
 * The number of avatars to show and of attendees to request. We request more because some attendees may be
 * hidden.
 */
const faces = { shown: 4, asked: 12 };

function AttendeeSummary({ g, renew }: MeetupState) {
  const { conversation_id = 0, seq, date, going = 0, waiting = 0, maybe = 0, arrived = 0 } = g;
  const [{ value: people }, again] = useQuery(
    async () =>
      g.member && going
        ? ((await call('Meetups.Attendees', { conversation_id, seq, date, limit: faces.asked })).people ?? [])
        : [],
    () => false,
    { initial: [] },
  );
  useEffect(() => {
    void again();
  }, [g.member, going, waiting, g.mine?.state, g.mine?.unlisted]);
  const box = useRef<HTMLParagraphElement & HTMLButtonElement>(null);
  useRefreshOnScreen(conversation_id, box, () => isActive(g) && renew().then(again));
  useEffect(() => {
    if (people && people.length > going) void renew();
  }, [people]); // The count can be stale, because members get no events for each other's RSVPs.
  if (g.cancelled || (isOver(g) && !going)) return null;
  const more = isOver(g)
    ? joinWithDots(arrived && strings.arrived(arrived))
    : joinWithDots(
        seatsLabel(g),
        waiting && strings.waiting(waiting),
        maybe && strings.maybe(maybe),
        arrived && strings.arrived(arrived),
      );
  const said = (
    <>
      {people?.length ? (
        <span class="avatar-stack">
          {people.slice(0, faces.shown).map((p) => (
            <PersonAvatar key={p.user_id} id={p.user_id!} size={26} />
          ))}
        </span>
      ) : (
        <Icon name="people" small />
      )}
      <span class="counts">
        {isOver(g) ? strings.went(going) : going ? strings.going(going) : strings.nobodyYet}
        {more && <span class="faint"> · {more}</span>}
      </span>
    </>
  );
  if (!g.member || !(going || maybe))
    return (
      <p class="detail attendee-summary" ref={box}>
        {said}
      </p>
    );
  return (
    <button
      class="detail attendee-summary"
      ref={box}
      aria-haspopup="dialog"
      title={strings.whoComes}
      onClick={() => showPeople({ g, renew })}
    >
      {said}
    </button>
  );
}

const showPeople = (live: MeetupState) => void import('./attendees.tsx').then((m) => m.showAttendees(live));

function Tools({ g, renew }: MeetupState) {
  const menu = (which: 'calendarMenu' | 'meetupMenu') => (e: Event) => {
    const [at, back] = [menuPosition(e), e.currentTarget as HTMLElement];
    void import('./actions.tsx').then((m) => m[which](at, back, { g, renew }));
  };
  const [lists, changes] = [
    g.organises && !g.cancelled,
    (g.organises || g.may_cancel) && (isActive(g) || g.dates! > 1),
  ];
  if (!isActive(g) && !lists && !changes) return null;
  return (
    <p class="actions">
      {lists && (
        <button class="button little" aria-haspopup="dialog" onClick={() => showPeople({ g, renew })}>
          <Icon name="people" small />
          {strings.guestList}
        </button>
      )}
      {isActive(g) && (
        <button class="button little" aria-haspopup="menu" onClick={menu('calendarMenu')}>
          <Icon name="event" small />
          <span class={changes ? 'wide-only' : undefined}>{strings.addToCalendar}</span>
        </button>
      )}
      {changes && (
        <button class="button little" aria-haspopup="menu" onClick={menu('meetupMenu')}>
          <Icon name="settings" small />
          <span class="wide-only">{strings.manage}</span>
        </button>
      )}
    </p>
  );
}
