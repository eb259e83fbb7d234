// The attendee list for one date of a meetup. The organizer uses it to check in attendees, remove them,
// and allow them to RSVP again.

import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { Attendee, CheckInRequest, MeetupItem } from '@kith/sdk/types';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { enqueue, lastError } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { useQuery, usePagedQuery } from '../../store/queries.ts';
import type { MeetupState } from './card.tsx';
import { affectsMeetup } from '../../store/upcoming-meetups.ts';
import { openPerson } from '../../slots/people.ts';
import { joinWithDots, isActive, now } from './row.tsx';
import { formatStart, hour } from './times.ts';
import { strings } from './strings.ts';
import { usePolling } from '../../store/query.ts';

/** How long before the start the server opens check-in, in ms. */
const early = 12 * hour;

const counts = { GOING: 'going', WAITING: 'waiting', MAYBE: 'maybe' } as const;
type State = keyof typeof counts | 'REMOVED_BY_ORGANISER';

/**
 * counted returns the number of attendees in an RSVP state, or undefined for removed attendees, which the
 * server doesn't count.
 */
const counted = (g: MeetupItem, state: State) =>
  state === 'REMOVED_BY_ORGANISER' ? undefined : (g[counts[state]] ?? 0);

/**
 * A RunAction awaits an organizer's action and resolves to whether it succeeded. It shows the result
 * inside the sheet, because the sheet covers toasts.
 */
type RunAction = (work: Promise<Outcome | void>) => Promise<boolean>;
interface Outcome {
  description: () => string;
  warn?: boolean;
}

export const showAttendees = (live: MeetupState) => openSheet(() => <Attendees {...live} />);

function Attendees({ g: first, renew }: MeetupState) {
  const { conversation_id = 0, seq, date } = first;
  const [known, again] = useQuery(
    async () => (await call('Meetups.Get', { conversation_id, seq, date })).meetup!,
    (event) => affectsMeetup(event, conversation_id, seq),
  );
  usePolling(again); // Other members' RSVPs send no event.
  const g = known.value ?? first;
  const [refused, recount] = useQuery(
    async () =>
      Boolean(
        first.organises &&
          (await call('Meetups.Attendees', { conversation_id, seq, date, state: 'REMOVED_BY_ORGANISER', limit: 1 }))
            .people?.length,
      ),
    (event) => affectsMeetup(event, conversation_id, seq),
  );
  const [state, outcome] = [useSignal<State>('GOING'), useSignal<Outcome | undefined>(undefined)];
  const perform: RunAction = async (work) => {
    outcome.value = undefined;
    const done = await work.then(
      (said) => {
        outcome.value = said ?? undefined;
        return true;
      },
      (error: KithError) => {
        [outcome.value, lastError.value] = [{ description: () => error.message, warn: true }, ''];
        return false;
      },
    );
    void again().then(renew).then(recount);
    return done;
  };
  const states = (Object.keys(counts) as State[]).filter(
    (s) => s !== 'WAITING' || (g.organises && (g.seats || g.waiting)),
  );
  if (refused.value || state.value === 'REMOVED_BY_ORGANISER') states.push('REMOVED_BY_ORGANISER');
  return (
    <Sheet title={g.organises ? strings.guestList : strings.whoComes}>
      <div class="check-in">
        <p class="small soft" dir="auto">
          {joinWithDots(g.title, formatStart(g.starts_at!), g.arrived && strings.arrived(g.arrived))}
        </p>
        {checksIn(g) ? (
          <CheckInForm g={g} perform={perform} />
        ) : (
          g.organises &&
          isActive(g) && <p class="small faint">{strings.checkInFrom(formatStart(g.starts_at! - early))}</p>
        )}
        <div role="status">
          {outcome.value && (
            <p class={outcome.value.warn ? 'notice warn' : 'notice success-text'}>
              <Icon name={outcome.value.warn ? 'warn' : 'check'} />
              <span class="grow">{outcome.value.description()}</span>
            </p>
          )}
        </div>
        <div class="tabs" role="group" aria-label={strings.whichAnswers}>
          {states.map((s) => (
            <button
              key={s}
              aria-pressed={s === state.value}
              onClick={() => {
                state.value = s;
              }}
            >
              {strings.lists[s]}{' '}
              {s !== 'REMOVED_BY_ORGANISER' && <span class="num">{formatNumber(counted(g, s)!)}</span>}
            </button>
          ))}
        </div>
      </div>
      <List key={state.value} g={g} state={state.value} perform={perform} />
    </Sheet>
  );
}

const checksIn = (g: MeetupItem) => g.organises && isActive(g) && now() >= g.starts_at! - early;

async function checkIn(
  { conversation_id = 0, seq, date }: MeetupItem,
  whom: Pick<CheckInRequest, 'code' | 'user_id'>,
): Promise<Outcome> {
  const { user_id = '', guests = 0, again } = await enqueue('Meetups.CheckIn', { conversation_id, seq, date, ...whom });
  return {
    warn: again,
    description: () =>
      again
        ? strings.cameBefore(nameOf(person(user_id)))
        : joinWithDots(strings.welcome(nameOf(person(user_id))), guests && strings.withGuests(guests)),
  };
}

function CheckInForm({ g, perform }: { g: MeetupItem; perform: RunAction }) {
  const [code, busy] = [useSignal(''), useRef(false)];
  const submit = async (e: Event) => {
    e.preventDefault();
    const typed = code.value;
    if (busy.current || !typed.trim()) return; // A double submit would trigger the "already checked in" warning.
    busy.current = true;
    if ((await perform(checkIn(g, { code: typed.trim() }))) && code.value === typed) code.value = '';
    busy.current = false;
  };
  return (
    <form onSubmit={(e) => void submit(e)}>
      <label class="field grow">
        <input
          dir="ltr"
          maxLength={32}
          autocomplete="off"
          autocapitalize="characters"
          spellcheck={false}
          placeholder={strings.code}
          aria-label={strings.code}
          value={code.value}
          onInput={(e) => {
            code.value = e.currentTarget.value;
          }}
        />
      </label>
      <button class="button main" disabled={!connected.value}>
        {strings.checkIn}
      </button>
    </form>
  );
}

function List({ g, state, perform }: { g: MeetupItem; state: State; perform: RunAction }) {
  const { conversation_id = 0, seq, date } = g;
  const { list, again, more } = usePagedQuery(
    (cursor) => call('Meetups.Attendees', { conversation_id, seq, date, state, cursor, limit: 100 }),
    (r) => r.people,
    (event) => affectsMeetup(event, conversation_id, seq),
    (p) => p.user_id,
  );
  usePolling(again);
  const people = list?.items ?? [];
  const unlisted =
    !g.organises &&
    list &&
    !list.page.cursor &&
    people.reduce((n, p) => n + 1 + (p.guests ?? 0), 0) < counted(g, state)!;
  return (
    <div class="scroll attendees">
      <ul class="rows people">
        {people.map((p, i) => (
          <Row
            key={p.user_id}
            g={g}
            of={p}
            state={state}
            place={i + 1}
            perform={async (work) => {
              const done = await perform(work);
              await again();
              return done;
            }}
          />
        ))}
      </ul>
      {list?.page.cursor ? (
        <p>
          <button class="button little" onClick={() => void more()}>
            {t.more}
          </button>
        </p>
      ) : unlisted ? (
        <p class="small faint">{strings.notAllListed}</p>
      ) : (
        !people.length &&
        (list !== undefined || !connected.value) && (
          <p class="small faint">{list === undefined ? t.offline : strings.nobody}</p>
        )
      )}
    </div>
  );
}

function Row({
  g,
  of: { user_id = '', guests = 0, arrived },
  state,
  place,
  perform,
}: {
  g: MeetupItem;
  of: Attendee;
  state: State;
  place: number;
  perform: RunAction;
}) {
  const [asking, busy, row] = [useSignal(false), useSignal(false), useRef<HTMLLIElement>(null)];
  const name = nameOf(person(user_id));
  const act = (work: () => Promise<Outcome | void>, focus: HTMLElement | null | undefined) => {
    if (busy.value) return;
    busy.value = true;
    focus?.focus(); // Move focus before the clicked button is removed.
    void perform(work()).then(() => {
      busy.value = asking.value = false;
    });
  };
  const turnAway = (undo: boolean) =>
    act(async () => {
      await enqueue('Meetups.RemoveAttendee', {
        conversation_id: g.conversation_id!,
        seq: g.seq,
        date: g.date,
        user_id,
        undo,
      });
      if (undo) return { description: () => strings.wasLetBack(name) };
    }, row.current!.closest('dialog')!.querySelector<HTMLElement>('[aria-pressed=true]'));
  return (
    <li ref={row}>
      <button class="wide" onClick={() => void openPerson(user_id)}>
        {state === 'WAITING' && <span class="place small faint num">{formatNumber(place)}</span>}
        <PersonAvatar id={user_id} size={36} />
        <span class="grow">
          <span class="truncate" dir="auto">
            {name}
          </span>
          {guests > 0 && <span class="small soft">{strings.withGuests(guests)}</span>}
        </span>
      </button>
      {arrived ? (
        <span class="chip good">
          <Icon name="check" small />
          {strings.checkedIn}
        </span>
      ) : (
        state === 'GOING' &&
        checksIn(g) && (
          <button
            class="button little"
            aria-label={strings.checkInThem(name)}
            onClick={() => act(() => checkIn(g, { user_id }), row.current!.querySelector('button'))}
          >
            {strings.checkIn}
          </button>
        )
      )}
      {isActive(g) && state === 'REMOVED_BY_ORGANISER' && (
        <button class="button little" aria-label={strings.letBackThem(name)} onClick={() => turnAway(true)}>
          {strings.letBack}
        </button>
      )}
      {g.organises && isActive(g) && (state === 'GOING' || state === 'WAITING') && (
        <button
          class="icon"
          aria-label={strings.turnAwayThem(name)}
          title={strings.turnAway}
          aria-expanded={asking.value}
          onClick={() => {
            asking.value = !asking.value;
          }}
        >
          <Icon name="x" />
        </button>
      )}
      {asking.value && (
        <p class="actions">
          <span class="grow small soft">{strings.turnAwayDescription}</span>
          <button class="button little bad" onClick={() => turnAway(false)}>
            {strings.turnAway}
          </button>
        </p>
      )}
    </li>
  );
}
