// The location filter for discovery and recommendations. It is kept in memory only. The server receives
// the district, never the coordinates or the selected town.

import { effect, signal, useSignal } from '@preact/signals';
import { Icon } from '../../ui/icons.tsx';
import { lastError } from '../../store/outbox.ts';
import { me } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { strings as ofTribes } from '../tribes/strings.ts';
import { strings } from './strings.ts';

/**
 * searchArea is the district to search in. `name` is set if the user picked a place, and unset for their
 * current location.
 */
export const searchArea = signal<{ district?: string; name?: string }>({});
effect(() => {
  void me.value;
  searchArea.value = {};
});

/** chooseDistrict opens the place picker and calls `take` with the selected place's district and name. */
export const chooseDistrict = (take: (district: string, name: string) => void) =>
  void import('../../location/towns/picker.tsx').then((m) =>
    m.choosePlace((place) => {
      import('../tribes/home-area.ts')
        .then((grid) => grid.district(place))
        .then(
          (district) => take(district, place.name),
          () => {
            lastError.value = t.notLoaded;
          },
        );
    }),
  );

export function AreaFilter() {
  const locating = useSignal(false);
  const { district, name } = searchArea.value;
  const mine = Boolean(district && !name);
  const toggle = async () => {
    if (mine || locating.value) return void ([searchArea.value, locating.value] = [{}, false]);
    locating.value = true;
    const found = await import('../tribes/home-area.ts').then((m) => m.district()).catch(() => '');
    if (!locating.value) return; // The user canceled or picked a place while we were locating.
    locating.value = false;
    if (found) searchArea.value = { district: found };
    else lastError.value = ofTribes.noFix;
  };
  const choose = () =>
    chooseDistrict((chosen, town) => {
      [searchArea.value, locating.value] = [{ district: chosen, name: town }, false];
    });
  return (
    <>
      <button
        class="button little near-me"
        aria-pressed={mine}
        aria-busy={locating.value}
        onClick={() => void toggle()}
      >
        <Icon name="place" small />
        {strings.nearMe}
      </button>
      <button
        class="button little near-me"
        aria-pressed={Boolean(name)}
        aria-haspopup={name ? undefined : 'dialog'}
        onClick={() => {
          if (name) searchArea.value = {};
          else choose();
        }}
      >
        <span class="truncate">{name ? strings.nearTown(name) : strings.elsewhere}</span>
        <Icon name={name ? 'x' : 'down'} small />
      </button>
    </>
  );
}

export const AreaHint = () => (searchArea.value.district ? <p class="small faint">{strings.nearDescription}</p> : null);
