// Meetup lists: a tribe's sidebar, its Events tab, and the user's "My events" screen.

import { useSignal } from '@preact/signals';
import { Fragment, type ComponentChildren } from 'preact';
import { call, connected } from '../../api/socket.ts';
import type { MeetupItem } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { toTribe } from '../../route.ts';
import { serverNow } from '../../store/time.ts';
import { cachedFormatter, t } from '../../i18n/index.ts';
import { unhidden } from '../../store/tribe-activity.ts';
import { useQuery, usePagedQuery } from '../../store/queries.ts';
import { EmptyState, type Rights } from '../tribes/common.tsx';
import { NextMeetup } from './card.tsx';
import { affectsMeetup } from '../../store/upcoming-meetups.ts';
import type { Upcoming } from '../tribes/slots.ts';
import { MeetupRow, isOver, keyOf } from './row.tsx';
import { strings } from './strings.ts';
import { labels } from './labels.ts';

export function MeetupSidebar({ coming: [next, ...rest], renew }: Upcoming) {
  return (
    next && (
      <>
        <NextMeetup key={keyOf(next)} g={next} renew={renew} />
        {rest.length > 0 && (
          <section aria-label={strings.later}>
            <header class="head">
              <h2>{strings.later}</h2>
              <a href={toTribe(next.conversation_id!, 'events')}>{strings.allEvents}</a>
            </header>
            <ul class="later-meetups">
              {rest.map((g) => (
                <li key={keyOf(g)}>
                  <MeetupRow item={g} brief />
                </li>
              ))}
            </ul>
          </section>
        )}
      </>
    )
  );
}

/** UpNext shows the next meetup above the posts on screens too narrow for the sidebar. */
export const UpNext = ({ item }: { item: MeetupItem }) => (
  <section class="card up-next" aria-label={strings.next}>
    <MeetupRow item={item} />
  </section>
);

const Subscribe = ({ tribe }: { tribe: number }) => (
  <button
    class="button little"
    aria-haspopup="dialog"
    onClick={() => void import('./calendar.tsx').then((m) => m.subscribe(tribe))}
  >
    <Icon name="event" small />
    <span class={tribe ? 'wide-only' : undefined}>{strings.subscribe}</span>
  </button>
);

export function TribeEvents({
  conversation,
  rights,
  member,
}: {
  conversation: number;
  rights: Rights;
  member: boolean;
}) {
  const recent = useSignal(false);
  const organises = rights.includes('SEND') && rights.includes('ORGANISE');
  return (
    <>
      <div class="actions meetup-toolbar">
        <div class="tabs" role="group" aria-label={strings.which}>
          {[false, true].map((r) => (
            <button
              key={r}
              aria-pressed={r === recent.value}
              onClick={() => {
                recent.value = r;
              }}
            >
              {r ? strings.recent : strings.coming}
            </button>
          ))}
        </div>
        <p class="actions">
          {member && <Subscribe tribe={conversation} />}
          {organises && (
            <button
              class="button little main"
              aria-haspopup="dialog"
              onClick={() => void import('./form.tsx').then((m) => m.announce(conversation))}
            >
              <Icon name="plus" small />
              {labels.newEvent}
            </button>
          )}
        </p>
      </div>
      {recent.value ? (
        <Recent conversation={conversation} />
      ) : (
        <UpcomingList
          conversation={conversation}
          description={organises ? strings.announceFirst : member ? undefined : strings.joinToSee}
        />
      )}
    </>
  );
}

function UpcomingList({ conversation: conversation_id, description }: { conversation: number; description?: string }) {
  const { list, more } = usePagedQuery(
    (cursor) => call('Meetups.List', { conversation_id, cursor }),
    (r) => r.meetups,
    (event) => affectsMeetup(event, conversation_id),
    keyOf,
  );
  return (
    <>
      {/* biome-ignore lint/complexity/useOptionalChain: null (rejected) differs from undefined (loading) */}
      <Agenda all={list && list.items}>
        {!list?.page.cursor && <EmptyState icon="event" title={strings.noEvents} description={description} />}
      </Agenda>
      {list?.page.cursor && (
        <button class="button" onClick={() => void more()}>
          {t.more}
        </button>
      )}
    </>
  );
}

/**
 * The maximum number of pages that Recent fetches, and the server's maximum page size. The server lists
 * meetups oldest first, so Recent keeps paging until it reaches a future date.
 */
const [mostPages, longestPage] = [10, 50];

function Recent({ conversation: conversation_id }: { conversation: number }) {
  const [{ value: all }] = useQuery(
    async () => {
      const got: MeetupItem[] = [];
      for (let [cursor, pages] = ['', 0]; pages < mostPages; pages++) {
        const page = await call('Meetups.List', { conversation_id, recent: true, cursor, limit: longestPage });
        got.push(...(page.meetups ?? []));
        cursor = page.cursor ?? '';
        if (!cursor || (got.at(-1)?.starts_at ?? 0) > serverNow()) break;
      }
      return got;
    },
    (event) => event.type !== 'AttendanceChanged' && affectsMeetup(event, conversation_id),
  );
  return (
    // biome-ignore lint/complexity/useOptionalChain: null (rejected) differs from undefined (loading)
    <Agenda all={all && all.filter(isOver).reverse()}>
      <EmptyState icon="clock" title={strings.noRecent} />
    </Agenda>
  );
}

export function MyEvents() {
  const [{ value: all }] = useQuery(
    async () => (await call('Meetups.Mine', {})).meetups ?? [],
    (event) =>
      event.type === 'ActivityChanged' || event.type === 'DialogLeft' || affectsMeetup(event, event.conversation),
  );
  return (
    <>
      <p class="actions at-end">
        <Subscribe tribe={0} />
      </p>
      <Agenda all={all && unhidden(all)} away>
        <EmptyState icon="event" title={strings.noneOfMine} description={strings.noneOfMineDescription} />
      </Agenda>
      {all?.length === longestPage && <p class="small faint">{strings.onlyFirst(longestPage)}</p>}
    </>
  );
}

/** Agenda lists meetups grouped by month. It renders its children if the list is empty. */
function Agenda({
  all,
  away,
  children,
}: {
  all: readonly MeetupItem[] | null | undefined;
  away?: boolean;
  children: ComponentChildren;
}) {
  if (all === undefined)
    return connected.value ? null : <EmptyState icon="clock" title={t.offline} description={strings.needsConnection} />;
  if (!all?.length) return <>{children}</>;
  const months = Map.groupBy(all, (g) => cachedFormatter(g.starts_at!, 'month', { month: 'long', year: 'numeric' }));
  return (
    <>
      {[...months].map(([month, dates]) => (
        <Fragment key={month}>
          <h2 class="month">{month}</h2>
          <ul class="card agenda">
            {dates.map((g) => (
              <li key={keyOf(g)}>
                <MeetupRow item={g} away={away} top="weekday" />
              </li>
            ))}
          </ul>
        </Fragment>
      ))}
    </>
  );
}
