// Forms for creating, editing and rescheduling a meetup. Input is preserved until the server accepts it.

import { signal, useSignal, type Signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import type { MeetupItem, Readers } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { Select, RowLabel } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import type { NamedPoint } from '../../location/towns/find.ts';
import { enqueue, lastError } from '../../store/outbox.ts';
import { serverNow } from '../../store/time.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { readersOf } from '../tribes/post.tsx';
import { strings as ofPosts } from '../tribes/strings.ts';
import { Audience, isValidAudience, OnWebNote } from '../tribes/editor.tsx';
import type { MeetupState } from './card.tsx';
import { choose, describeRule, parseRule, rulesFor, type Pattern } from './recurrence/rules.ts';
import { ruleStrings } from './recurrence/label.tsx';
import { day, isKnownZone, ownZone, startingAt, wallTime, zoneName, type WallTimeRange } from './times.ts';
import { strings } from './strings.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import './meetups.css';
import { labels } from './labels.ts';
import { capitalize } from '../../i18n/sentence.ts';

/** These match the server's limits. */
const longest = { title: 100, description: 1000, address: 300 };
const limit = { seats: 100_000, guests: 10, dates: 53 };

/** The maximum recurrence interval that the form offers for each frequency. */
const intervals = { DAILY: 14, WEEKLY: 8, MONTHLY: 6 };

/** fieldsOf returns the form values that remain editable after creation. */
const fieldsOf = ({ title = '', description = '', area = '', address = '', seats, guests = 0 }: MeetupItem = {}) => ({
  title,
  description,
  area,
  address,
  seats: seats ? `${seats}` : '',
  guests,
});
type Fields = ReturnType<typeof fieldsOf>;

interface Draft extends Fields, WallTimeRange {
  zone: string;
  pattern: Pattern;
  interval: number;
  times: string;
  readers: Readers;
}

interface FieldProps<T> {
  now: T;
  set: (what: Partial<T>) => void;
}

const partOf = <T,>(fields: Signal<T>): FieldProps<T> => ({
  now: fields.value,
  set(what) {
    fields.value = { ...fields.value, ...what };
  },
});

function blank(): Draft {
  const tomorrow = wallTime(serverNow() + day, ownZone()).slice(0, 10);
  return {
    ...fieldsOf(),
    starts: `${tomorrow}T18:00`,
    ends: `${tomorrow}T20:00`,
    zone: ownZone(),
    pattern: 'never',
    interval: 1,
    times: '4',
    readers: { kind: 'MEMBERS' },
  };
}

export function announce(conversation_id: number) {
  const form = `event ${conversation_id}`;
  const create = (plan: Draft) => {
    const { starts, ends, zone, pattern, interval, times, readers } = plan;
    const [, rule] = choose(starts, pattern);
    const recurrence = rule && `${rule};INTERVAL=${interval};COUNT=${Number(times)}`;
    const announced = enqueue('Meetups.Create', {
      conversation_id,
      ...told(plan),
      starts,
      ends,
      zone,
      recurrence,
      readers,
    });
    return submitDraft(form, announced);
  };
  openSheet(() => {
    const part = partOf(useDraft(form, 'plan', blank()));
    return (
      <Form
        title={labels.newEvent}
        action={strings.announce}
        ready={Boolean(part.now.title.trim()) && isValidAudience(part.now.readers)}
        save={() => create(part.now)}
        note={ofPosts.visibleTo[readersOf(part.now.readers.kind, false)]}
      >
        <DescriptionFields {...part} />
        <h3>{strings.when}</h3>
        <Times {...part} />
        <RecurrenceFields {...part} />
        <VenueFields {...part} />
        <Audience conversation={conversation_id} readers={part.now.readers} set={(readers) => part.set({ readers })} />
      </Form>
    );
  });
}

/**
 * change opens the edit form. It sends only modified fields, because another device may have edited the
 * rest, and because a location change notifies everyone who responded.
 */
export function change({ g, renew }: MeetupState) {
  const form = `event ${g.conversation_id} ${g.seq}`;
  const save = async (fields: Fields) => {
    const [before, after] = [told(fieldsOf(g)), told(fields)];
    const changed = Object.entries(after).filter(([key, value]) => value !== before[key as keyof typeof before]);
    if (changed.length)
      await enqueue('Meetups.Change', {
        conversation_id: g.conversation_id!,
        seq: g.seq,
        ...Object.fromEntries(changed),
      }).then(renew);
  };
  openSheet(() => {
    const fields = useDraft(form, 'fields', fieldsOf(g), true);
    return (
      <Form
        title={strings.editEvent}
        action={t.save}
        ready={Boolean(fields.value.title.trim())}
        save={() => submitDraft(form, save(fields.value))}
      >
        <DescriptionFields {...partOf(fields)} />
        <VenueFields {...partOf(fields)} />
        <p class="small soft">
          {g.dates! > 1 && `${strings.forAllDates} `}
          {strings.changeDescription}
        </p>
        <OnWebNote conversation_id={g.conversation_id} seq={g.seq} />
      </Form>
    );
  });
}

export function reschedule({
  g: { conversation_id = 0, seq, date, zone = 'UTC', starts_at = 0, ends_at = 0 },
  renew,
}: MeetupState) {
  const old = isKnownZone(zone)
    ? { starts: wallTime(starts_at, zone), ends: wallTime(ends_at, zone) }
    : { starts: '', ends: '' };
  const times = signal(old);
  const save = () => enqueue('Meetups.Move', { conversation_id, seq, date, ...times.value }).then(renew);
  openSheet(() => (
    <Form
      title={strings.move}
      action={t.save}
      ready={times.value.starts !== old.starts || times.value.ends !== old.ends}
      save={save}
    >
      <Times {...partOf(times)} />
      <p class="small soft">
        {strings.timesIn(zoneName(zone, starts_at))} {strings.moveDescription}
      </p>
    </Form>
  ));
}

const grid = () => import('./area.tsx');

/** told converts form values to request fields. */
function told({ title, description, address, area, seats, guests }: Fields) {
  return {
    title: title.trim(),
    description: description.trim(),
    address: address.trim(),
    area,
    seats: Number(seats),
    guests,
  };
}

/**
 * Form is the sheet shared by the meetup forms. `note` appears next to the submit button, where it stays
 * visible while the form scrolls.
 */
function Form({
  title,
  action,
  ready,
  save,
  note,
  children,
}: {
  title: string;
  action: string;
  ready: boolean;
  save: () => Promise<unknown>;
  note?: string;
  children: ComponentChildren;
}) {
  const [busy, wrong] = [useSignal(false), useSignal('')];
  const submit = (e: Event) => {
    e.preventDefault();
    if (busy.value) return;
    const form = e.currentTarget as HTMLElement;
    [busy.value, wrong.value] = [true, ''];
    save().then(
      () => {
        if (form.isConnected) closeSheet();
      },
      (error: Error) => {
        if (form.isConnected) [busy.value, wrong.value, lastError.value] = [false, error.message, ''];
      },
    );
  };
  return (
    <Sheet title={title}>
      <form
        class="form scroll create-form meetup-form"
        onSubmit={submit}
        onInput={() => {
          wrong.value = '';
        }}
      >
        {children}
        <footer class="form-actions">
          <div class="grow small">
            <p class="error-text" role="alert">
              {wrong.value}
            </p>
            {note && !wrong.value && <p class="soft">{capitalize(note)}</p>}
          </div>
          <button class="button main" disabled={!connected.value || !ready} aria-disabled={busy.value}>
            {action}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

function Text({ name, rows, now, set }: FieldProps<Fields> & { name: keyof typeof longest; rows?: number }) {
  const input = {
    dir: 'auto' as const,
    maxLength: longest[name],
    value: now[name],
    onInput: (e: Event) => set({ [name]: (e.currentTarget as HTMLInputElement).value }),
  };
  return (
    <label class="labelled">
      <span class="small soft">{strings[name]}</span>
      {rows ? (
        <span class="field tall">
          <textarea rows={rows} {...input} />
        </span>
      ) : (
        <span class="field">
          <input autofocus={name === 'title'} autocomplete="off" {...input} />
        </span>
      )}
    </label>
  );
}

const DescriptionFields = (part: FieldProps<Fields>) => (
  <>
    <Text name="title" {...part} />
    <Text name="description" rows={2} {...part} />
  </>
);

function Times({ now, set }: FieldProps<WallTimeRange>) {
  const field = (name: keyof WallTimeRange, typed: (time: string) => Partial<WallTimeRange>) => (
    <label class="labelled">
      <span class="small soft">{strings[name]}</span>
      <span class="field">
        <input
          type="datetime-local"
          required
          max="9999-12-31T23:59"
          value={now[name]}
          onInput={({ currentTarget: { value } }) => {
            if (value) set(typed(value));
          }}
        />
      </span>
    </label>
  );
  return (
    <div class="pair">
      {field('starts', (time) => startingAt(now, time))}
      {field('ends', (ends) => ({ ends }))}
    </div>
  );
}

function RecurrenceFields({ now, set }: FieldProps<Draft>) {
  const zones = useMemo(
    () =>
      [...new Set([ownZone(), 'UTC', ...Intl.supportedValuesOf('timeZone')])]
        .sort()
        .map((z) => [z, z.replaceAll('_', ' ')] as const),
    [],
  );
  const [pattern, rule] = choose(now.starts, now.pattern);
  const unit = parseRule(rule).FREQ;
  return (
    <ul class="rows">
      <Select name={strings.zone} now={now.zone} among={zones} set={(zone) => set({ zone })} />
      <Select
        name={ruleStrings.repeats}
        hint={ruleStrings.repeatsHint}
        now={pattern}
        among={[...rulesFor(now.starts)].map(
          ([p, r]) =>
            [
              p,
              r ? describeRule(`${r};INTERVAL=${p === pattern ? now.interval : 1}`, ruleStrings) : ruleStrings.never,
            ] as const,
        )}
        set={(pattern) => set({ pattern, interval: 1 })}
      />
      {rule && (
        <>
          <Select
            name={ruleStrings.interval}
            now={now.interval}
            among={Array.from({ length: intervals[unit] }, (_, i) => [i + 1, ruleStrings.every[unit](i + 1)] as const)}
            set={(interval) => set({ interval })}
          />
          <Count
            name={ruleStrings.times}
            hint={ruleStrings.timesDescription}
            least={2}
            most={limit.dates}
            now={now.times}
            set={(times) => set({ times })}
          />
        </>
      )}
    </ul>
  );
}

/** Count is a number input. If `none` is set, the input is optional and uses `none` as its placeholder. */
const Count = ({
  name,
  hint,
  least,
  most: max,
  none,
  now,
  set,
}: {
  name: string;
  hint: string;
  least: number;
  most: number;
  none?: string;
  now: string;
  set: (n: string) => void;
}) => (
  <li>
    <label>
      <RowLabel name={name} hint={hint} />
      <span class="field count">
        <input
          type="number"
          inputMode="numeric"
          min={least}
          max={max}
          required={!none}
          placeholder={none}
          value={now}
          onInput={(e) => set(e.currentTarget.value)}
        />
      </span>
    </label>
  </li>
);

const VenueFields = ({ now, set }: FieldProps<Fields>) => (
  <>
    <h3>{strings.where}</h3>
    <div>
      <Text name="address" now={now} set={set} />
      <p class="small faint hint">{strings.addressHint}</p>
    </div>
    <Area now={now} set={set} />
    <h3>{strings.who}</h3>
    <ul class="rows">
      <Count
        name={strings.seats}
        hint={strings.seatsDescription}
        least={1}
        most={limit.seats}
        none={strings.noLimit}
        now={now.seats}
        set={(seats) => set({ seats })}
      />
      <Select
        name={strings.guestsEach}
        now={now.guests}
        among={Array.from({ length: limit.guests + 1 }, (_, n) => [n, n ? formatNumber(n) : strings.none] as const)}
        set={(guests) => set({ guests })}
      />
    </ul>
  </>
);

function Area({ now: { area }, set }: FieldProps<Fields>) {
  const [busy, error] = [useSignal(false), useSignal('')];
  const town = useSignal({ area: '', name: '' });
  /** locate selects the area around a town, or around the device's location. */
  const locate = async (place?: NamedPoint) => {
    [busy.value, error.value] = [true, ''];
    try {
      const { areaOf, areaHere } = await grid();
      const chosen = place ? areaOf(place) : await areaHere();
      if (place?.country) town.value = { area: chosen, name: place.name };
      set({ area: chosen });
    } catch {
      error.value = place ? t.notLoaded : strings.noFix;
    }
    busy.value = false;
  };
  return (
    <div class="labelled" role="group" aria-label={strings.area}>
      <span class="small soft">{strings.area}</span>
      {!area && (
        <Lazy
          load={() => import('../../location/towns/picker.tsx')}
          name="PlacePicker"
          props={{ choose: (place) => void locate(place) }}
          quiet
        />
      )}
      <div class="actions">
        {area && (
          <p class="field grow selected-area">
            <Icon name="place" small />
            <span class="truncate">
              {town.value.area === area && `${town.value.name} · `}
              <Lazy load={grid} name="AreaLabel" props={{ area }} quiet />
            </span>
          </p>
        )}
        <button
          type="button"
          class="button"
          aria-label={area ? strings.removeArea : undefined}
          aria-busy={busy.value}
          onClick={() => (area ? set({ area: '' }) : void locate())}
        >
          <Icon name={area ? 'bin' : busy.value ? 'clock' : 'place'} small />
          {!area && strings.here}
        </button>
      </div>
      {area && <Lazy load={grid} name="MeetupMap" props={{ area, move: (to) => set({ area: to }) }} quiet />}
      <p class={error.value ? 'small error-text' : 'small faint'} aria-live="polite">
        {error.value || strings.areaDescription}
      </p>
    </div>
  );
}
