// The filters for the list of nearby users. The server stores and applies them.

import { useSignal } from '@preact/signals';
import { call, type KithError } from '../../api/socket.ts';
import type { NearbyFilters } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import { genderOf } from '../../i18n/gender.ts';
import { userResource } from '../../store/resource.ts';
import { Icon } from '../../ui/icons.tsx';
import { Select, Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { isMatching, offersInterests } from './interests.tsx';
import { strings } from './strings.ts';

/** The distances that the server accepts, in km. Zero means no limit. */
const distances = [0, 2, 5, 10, 25];

const filters = userResource<NearbyFilters | undefined>({
  key: 'nearby-filters',
  initial: undefined,
  events: ['NearbyFiltersChanged'],
  fetcher: async (from) => (await from('Nearby.GetFilters', {})).filters ?? {},
  apply: (existing) => existing,
});

/** activeFilters describes the filters that are in effect. It is empty if there are none. */
export function activeFilters() {
  const { max_km, genders = [], with_photo, with_shared_interests } = filters.value ?? {};
  return [
    max_km && strings.within(max_km),
    ...genders.map(genderOf),
    with_photo && strings.withPhoto,
    with_shared_interests && isMatching() && strings.alike,
  ]
    .filter(Boolean)
    .join(' · ');
}

export const Filters = () => (
  <p class="nearby-list">
    <button
      class="nearby-row"
      aria-haspopup="dialog"
      disabled={!filters.value}
      onClick={() => openSheet(FiltersEditor)}
    >
      <span class="sign">
        <Icon name="search" />
      </span>
      <span class="grow">
        <span class="headline">
          <b class="truncate">{strings.filters}</b>
        </span>
        <span class="small soft truncate">{activeFilters() || strings.noFilters}</span>
      </span>
    </button>
  </p>
);

function FiltersEditor() {
  const [draft, error, busy] = [useSignal(filters.value!), useSignal(''), useSignal(false)];
  const { max_km = 0, genders = [], with_photo = false, with_shared_interests = false } = draft.value;
  const set = (change: NearbyFilters) => {
    draft.value = { ...draft.value, ...change };
  };
  const save = async (next: NearbyFilters) => {
    if (busy.value) return;
    [busy.value, error.value] = [true, ''];
    await call('Nearby.SetFilters', { filters: next }).then(
      () => closeSheet(),
      (err: KithError) => {
        error.value = err.retryable ? strings.notSaved : err.message;
      },
    );
    busy.value = false;
  };
  return (
    <Sheet title={strings.filters}>
      <div class="form scroll">
        <p class="small soft">{strings.filtersSay}</p>
        <ul class="rows">
          <Select
            name={strings.distance}
            now={max_km}
            among={distances.map((km) => [km, km ? strings.within(km) : strings.anyDistance] as const)}
            set={(km) => set({ max_km: km })}
          />
          <Switch name={strings.withPhoto} on={with_photo} set={(on) => set({ with_photo: on })} />
          {offersInterests() && (
            <Switch
              name={strings.alike}
              hint={isMatching() ? undefined : strings.needsInterests}
              on={isMatching() && with_shared_interests}
              disabled={!isMatching()}
              set={(on) => set({ with_shared_interests: on })}
            />
          )}
        </ul>
        {offersInterests() && (
          <div class="gender-filter" role="group" aria-label={t.gender}>
            <b>{t.gender}</b>
            {Object.entries(t.genders).map(([gender, name]) => {
              const on = genders.includes(gender);
              return (
                <button
                  key={gender}
                  class={on ? 'chip on' : 'chip'}
                  aria-pressed={on}
                  onClick={() => set({ genders: on ? genders.filter((g) => g !== gender) : [...genders, gender] })}
                >
                  {name}
                </button>
              );
            })}
            <p class="small soft">{strings.genderFilterDescription}</p>
          </div>
        )}
        <p class="small error-text" role="alert">
          {error.value}
        </p>
        <footer class="form-actions">
          <button class="button" onClick={() => void save({})}>
            {strings.clearFilters}
          </button>
          <button class="button main" aria-disabled={busy.value} onClick={() => void save(draft.value)}>
            {t.save}
          </button>
        </footer>
      </div>
    </Sheet>
  );
}
