// Who has answered for a date. The organiser checks people in here, turns them away, and lets them back.

import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { call, open, type Refused } from '../api/socket.ts';
import type { Attendee, CheckInRequest, MeetupItem } from '../api/types.gen.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { openSheet, Sheet } from '../ui/sheet.tsx';
import { openPerson } from '../profiles/open.tsx';
import { post, refusal } from '../store/outbox.ts';
import { nameOf, person } from '../store/state.ts';
import { number, t } from '../i18n/all.ts';
import { useAsked, useListed } from '../tribes/queries.ts';
import { sentence } from '../tribes/common.tsx';
import type { Live } from './card.tsx';
import { touches } from './upcoming.ts';
import { dotted, isOn, now } from './row.tsx';
import { beginning, hour } from './times.ts';
import { say } from './strings.ts';

/** The server lets people be checked in from so many ms before the beginning. */
const early = 12 * hour;

const counts = { GOING: 'going', WAITING: 'waiting', MAYBE: 'maybe' } as const;
type State = keyof typeof counts | 'REMOVED_BY_ORGANISER';

/** counted is how many have a state. Those who were turned away are only listed. */
const counted = (g: MeetupItem, state: State) =>
  state === 'REMOVED_BY_ORGANISER' ? undefined : (g[counts[state]] ?? 0);

/** Deed is how the organiser does something here: it is said in the sheet, which hides what the page says. */
type Deed = (work: Promise<Outcome | void>) => Promise<boolean>;
interface Outcome {
  says: () => string;
  warn?: boolean;
}

export const showPeople = (live: Live) => openSheet(() => <People {...live} />);

function People({ g: first, renew }: Live) {
  const { conversation_id = 0, seq, date } = first;
  const [known, again] = useAsked(
    async () => (await call('Meetups.Get', { conversation_id, seq, date })).meetup!,
    (event) => touches(event, conversation_id, seq),
  );
  const g = known.value ?? first;
  const [refused, recount] = useAsked(
    async () =>
      Boolean(
        first.organises &&
          (await call('Meetups.Attendees', { conversation_id, seq, date, state: 'REMOVED_BY_ORGANISER', limit: 1 }))
            .people?.length,
      ),
    (event) => touches(event, conversation_id, seq),
  );
  const [state, outcome] = [useSignal<State>('GOING'), useSignal<Outcome | undefined>(undefined)];
  const does: Deed = async (work) => {
    outcome.value = undefined;
    const done = await work.then(
      (said) => {
        outcome.value = said ?? undefined;
        return true;
      },
      (no: Refused) => {
        [outcome.value, refusal.value] = [{ says: () => sentence(no.message), warn: true }, ''];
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
    <Sheet title={g.organises ? say.guestList : say.whoComes}>
      <div class="door">
        <p class="small soft" dir="auto">
          {dotted(g.title, beginning(g.starts_at!), g.arrived && say.arrived(g.arrived))}
        </p>
        {checksIn(g) ? (
          <ByCode g={g} does={does} />
        ) : (
          g.organises && isOn(g) && <p class="small faint">{say.checkInFrom(beginning(g.starts_at! - early))}</p>
        )}
        <div role="status">
          {outcome.value && (
            <p class={outcome.value.warn ? 'notice warn' : 'notice fine'}>
              <Icon name={outcome.value.warn ? 'warn' : 'check'} />
              <span class="grow">{outcome.value.says()}</span>
            </p>
          )}
        </div>
        <div class="tabs" role="group" aria-label={say.whichAnswers}>
          {states.map((s) => (
            <button
              key={s}
              aria-pressed={s === state.value}
              onClick={() => {
                state.value = s;
              }}
            >
              {say.lists[s]} {s !== 'REMOVED_BY_ORGANISER' && <span class="num">{number(counted(g, s)!)}</span>}
            </button>
          ))}
        </div>
      </div>
      <List key={state.value} g={g} state={state.value} does={does} />
    </Sheet>
  );
}

const checksIn = (g: MeetupItem) => g.organises && isOn(g) && now() >= g.starts_at! - early;

async function checkIn(
  { conversation_id = 0, seq, date }: MeetupItem,
  whom: Pick<CheckInRequest, 'code' | 'user_id'>,
): Promise<Outcome> {
  const { user_id = '', guests = 0, again } = await post('Meetups.CheckIn', { conversation_id, seq, date, ...whom });
  return {
    warn: again,
    says: () =>
      again
        ? say.cameBefore(nameOf(person(user_id)))
        : dotted(say.welcome(nameOf(person(user_id))), guests && say.withGuests(guests)),
  };
}

function ByCode({ g, does }: { g: MeetupItem; does: Deed }) {
  const [code, busy] = [useSignal(''), useRef(false)];
  const submit = async (e: Event) => {
    e.preventDefault();
    const typed = code.value;
    if (busy.current || !typed.trim()) return; // A second Enter would say that the code was copied.
    busy.current = true;
    if ((await does(checkIn(g, { code: typed.trim() }))) && code.value === typed) code.value = '';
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
          placeholder={say.code}
          aria-label={say.code}
          value={code.value}
          onInput={(e) => {
            code.value = e.currentTarget.value;
          }}
        />
      </label>
      <button class="button main" disabled={!open.value}>
        {say.checkIn}
      </button>
    </form>
  );
}

function List({ g, state, does }: { g: MeetupItem; state: State; does: Deed }) {
  const { conversation_id = 0, seq, date } = g;
  const { list, again, more } = useListed(
    (cursor) => call('Meetups.Attendees', { conversation_id, seq, date, state, cursor, limit: 100 }),
    (r) => r.people,
    (event) => touches(event, conversation_id, seq),
    (p) => p.user_id,
  );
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
            does={async (work) => {
              const done = await does(work);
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
        <p class="small faint">{say.notAllListed}</p>
      ) : (
        !people.length &&
        (list !== undefined || !open.value) && <p class="small faint">{list === undefined ? t.offline : say.nobody}</p>
      )}
    </div>
  );
}

function Row({
  g,
  of: { user_id = '', guests = 0, arrived },
  state,
  place,
  does,
}: {
  g: MeetupItem;
  of: Attendee;
  state: State;
  place: number;
  does: Deed;
}) {
  const [asking, busy, row] = [useSignal(false), useSignal(false), useRef<HTMLLIElement>(null)];
  const name = nameOf(person(user_id));
  const act = (work: () => Promise<Outcome | void>, focus: HTMLElement | null | undefined) => {
    if (busy.value) return;
    busy.value = true;
    focus?.focus(); // The button is about to go.
    void does(work()).then(() => {
      busy.value = asking.value = false;
    });
  };
  const turnAway = (undo: boolean) =>
    act(async () => {
      await post('Meetups.RemoveAttendee', {
        conversation_id: g.conversation_id!,
        seq: g.seq,
        date: g.date,
        user_id,
        undo,
      });
      if (undo) return { says: () => say.wasLetBack(name) };
    }, row.current!.closest('dialog')!.querySelector<HTMLElement>('[aria-pressed=true]'));
  return (
    <li ref={row}>
      <button class="wide" onClick={() => void openPerson(user_id)}>
        {state === 'WAITING' && <span class="place small faint num">{number(place)}</span>}
        <PersonFace id={user_id} size={36} />
        <span class="grow">
          <span class="cut" dir="auto">
            {name}
          </span>
          {guests > 0 && <span class="small soft">{say.withGuests(guests)}</span>}
        </span>
      </button>
      {arrived ? (
        <span class="chip good">
          <Icon name="check" small />
          {say.checkedIn}
        </span>
      ) : (
        state === 'GOING' &&
        checksIn(g) && (
          <button
            class="button little"
            aria-label={say.checkInThem(name)}
            onClick={() => act(() => checkIn(g, { user_id }), row.current!.querySelector('button'))}
          >
            {say.checkIn}
          </button>
        )
      )}
      {isOn(g) && state === 'REMOVED_BY_ORGANISER' && (
        <button class="button little" aria-label={say.letBackThem(name)} onClick={() => turnAway(true)}>
          {say.letBack}
        </button>
      )}
      {g.organises && isOn(g) && (state === 'GOING' || state === 'WAITING') && (
        <button
          class="icon"
          aria-label={say.turnAwayThem(name)}
          title={say.turnAway}
          aria-expanded={asking.value}
          onClick={() => {
            asking.value = !asking.value;
          }}
        >
          <Icon name="x" />
        </button>
      )}
      {asking.value && (
        <p class="acts">
          <span class="grow small soft">{say.turnAwaySays}</span>
          <button class="button little bad" onClick={() => turnAway(false)}>
            {say.turnAway}
          </button>
        </p>
      )}
    </li>
  );
}
