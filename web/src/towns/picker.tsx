// Choosing a place without the browser's location: by the name of a town, or as a point that a map has copied.

import { signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { Icon } from '../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { pointIn, pointInWords } from '../nearby/spots.ts';
import { language, t } from '../i18n/all.ts';
import { find, townsIn, type Chosen, type Town } from './find.ts';
import list from './towns.txt?url';
import { say } from './strings.ts';
import './towns.css';

/** towns are loaded at the first letter; null: that has failed, and is tried again at the next. */
const towns = signal<readonly Town[] | null | undefined>(undefined);
let loading = false;

async function load() {
  if (loading) return;
  loading = true;
  const answer = await fetch(list).catch(() => undefined);
  towns.value = answer?.ok ? await answer.text().then(townsIn, () => null) : null;
  loading = Boolean(towns.value);
}

export const choosePlace = (choose: (place: Chosen) => void) =>
  openSheet(() => (
    <Sheet title={say.choose}>
      <div class="pad scroll">
        <Where
          first
          choose={(place) => {
            closeSheet();
            choose(place);
          }}
        />
      </div>
    </Sheet>
  ));

/** Where takes the keyboard if it is the `first` thing in its sheet. */
export function Where({ choose, first }: { choose: (place: Chosen) => void; first?: boolean }) {
  const typed = useSignal('');
  const point = pointIn(typed.value);
  const found: Chosen[] = point ? [{ ...point, name: pointInWords(point) }] : find(towns.value ?? [], typed.value);
  const countries = new Intl.DisplayNames(language.value, { type: 'region' });
  const type = (text: string) => {
    typed.value = text;
    if (/\p{L}/u.test(text)) void load();
  };
  const enter = (e: KeyboardEvent) => {
    if (e.key !== 'Enter' || e.isComposing) return;
    e.preventDefault(); // It may stand in a form.
    if (found[0]) choose(found[0]);
  };
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (typed.value) box.current!.scrollIntoView({ block: 'nearest' });
  }, [typed.value, found.length]); // At the end of a form, nobody would see the towns.
  const waits = towns.value === undefined && loading;
  return (
    <div class="town-choice" ref={box}>
      <label class="field">
        <Icon name="search" small />
        <input
          dir="auto"
          autofocus={first}
          autocomplete="off"
          maxLength={100}
          placeholder={say.town}
          aria-label={say.town}
          value={typed.value}
          onInput={(e) => type(e.currentTarget.value)}
          onKeyDown={enter}
        />
      </label>
      <div class="menu" role="group" aria-label={say.towns}>
        {found.map((place) => (
          <button type="button" key={pointInWords(place) + place.name} onClick={() => choose(place)}>
            <Icon name="place" small />
            <span class="grow cut" dir="auto">
              {place.name}
            </span>
            {place.country && <span class="small soft cut">{countries.of(place.country)}</span>}
          </button>
        ))}
      </div>
      <p class="small soft" role="status">
        {found.length || waits || !typed.value.trim() ? say.says : towns.value === null ? t.notLoaded : say.none}
      </p>
    </div>
  );
}
