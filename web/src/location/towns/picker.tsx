// A place picker that needs no geolocation: the user searches for a town or pastes coordinates.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { Icon } from '../../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { language, t } from '../../i18n/index.ts';
import { formatPoint, parsePoint } from '../map/coordinates.ts';
import { find, parseTowns, type NamedPoint, type Town } from './find.ts';
import list from './towns.txt?url';
import { strings } from './strings.ts';
import './towns.css';

/**
 * towns is loaded when the user types the first letter. It is null if loading failed, and the next
 * keystroke retries.
 */
const towns = signal<readonly Town[] | null | undefined>(undefined);
let loading = false;

async function load() {
  if (loading) return;
  loading = true;
  const answer = await fetch(list).catch(() => undefined);
  towns.value = answer?.ok ? await answer.text().then(parseTowns, () => null) : null;
  loading = Boolean(towns.value);
}

export const choosePlace = (choose: (place: NamedPoint) => void) =>
  openSheet(() => (
    <Sheet title={strings.choose}>
      <div class="pad scroll">
        <PlacePicker
          first
          choose={(place) => {
            closeSheet();
            choose(place);
          }}
        />
      </div>
    </Sheet>
  ));

/** PlacePicker is a search field for towns and coordinates. Set `first` to autofocus it. */
export function PlacePicker({ choose, first }: { choose: (place: NamedPoint) => void; first?: boolean }) {
  const typed = useSignal('');
  const point = parsePoint(typed.value);
  const found: NamedPoint[] = point ? [{ ...point, name: formatPoint(point) }] : find(towns.value ?? [], typed.value);
  const countries = new Intl.DisplayNames(language.value, { type: 'region' });
  const type = (text: string) => {
    typed.value = text;
    if (/\p{L}/u.test(text)) void load();
  };
  const enter = (e: KeyboardEvent) => {
    if (e.key !== 'Enter') return;
    e.preventDefault(); // Don't submit an enclosing form.
    if (found[0]) choose(found[0]);
  };
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (typed.value) box.current!.scrollIntoView({ block: 'nearest' });
  }, [typed.value, found.length]); // At the bottom of a form, the results would otherwise be off screen.
  const waits = towns.value === undefined && loading;
  return (
    <div class="town-choice" ref={box}>
      <label class="field">
        <Icon name="search" small />
        <input
          dir="auto"
          ref={(input) => input?.setCustomValidity(typed.value.trim() ? strings.chooseFirst : '')} // An enclosing form must not ignore the text.
          autofocus={first}
          autocomplete="off"
          maxLength={100}
          placeholder={strings.town}
          aria-label={strings.town}
          value={typed.value}
          onInput={(e) => type(e.currentTarget.value)}
          onKeyDown={enter}
        />
      </label>
      <div class="menu" role="group" aria-label={strings.towns}>
        {found.map((place) => (
          <button type="button" key={formatPoint(place) + place.name} onClick={() => choose(place)}>
            <Icon name="place" small />
            <span class="grow truncate" dir="auto">
              {place.name}
            </span>
            {place.country && <span class="small soft truncate">{countries.of(place.country)}</span>}
          </button>
        ))}
      </div>
      <p class="small soft" role="status">
        {found.length || waits || !typed.value.trim()
          ? strings.description
          : towns.value === null
            ? t.notLoaded
            : strings.none}
      </p>
    </div>
  );
}
