// The filter bar below the search field. Frequent contacts are also shown while the search is empty.

import { useEffect } from 'preact/hooks';
import { titleOf } from '../../store/titles.ts';
import { acquaintances, loadAcquaintances } from '../../store/acquaintances.ts';
import { Icon } from '../../ui/icons.tsx';
import { archived, chats, dialog, me, nameOf, person, tribes } from '../../store/state.ts';
import { serverNow } from '../../store/time.ts';
import { t } from '../../i18n/index.ts';
import { FrequentContacts } from './frequent.tsx';
import { showsResults, filters, type Filters } from '../../store/search.ts';
import { periods } from './periods.ts';
import { results } from './results.ts';
import { strings } from './strings.ts';

/** Number of recent chats in the chat filter. Older chats can be searched from their own header. */
const latest = 200;

export function SearchFilters() {
  const { from, within } = filters.value;
  useEffect(() => {
    if (showsResults.value) void loadAcquaintances();
  }, [showsResults.value]);
  const authors = (results.value?.hits ?? []).flatMap((hit) => hit.by || []);
  const people = new Set([me.value, ...(from ? [from] : []), ...authors, ...acquaintances.value]);
  const places = new Set([
    ...[dialog(within ?? 0) ?? []].flat(),
    ...chats.value.slice(0, latest),
    ...tribes.value,
    ...archived.value.slice(0, latest),
  ]);
  return (
    <>
      <div class="filters" role="group" aria-label={strings.filters}>
        <Filter of="within" among={[...places].map((d) => [d.conversation_id!, titleOf(d)])} />
        <Filter of="from" among={[...people].map((id) => [id, id === me.value ? t.you : nameOf(person(id))])} />
        <Filter of="kind" among={Object.entries(strings.kinds)} />
        <Filter of="when" among={periods(serverNow()).map((period) => [period, strings.periods[period] ?? period])} />
      </div>
      {!showsResults.value && <FrequentContacts />}
    </>
  );
}

/**
 * Filter is a chip covered by an invisible native select, which provides keyboard, touch and screen reader
 * support.
 */
function Filter({ of, among }: { of: keyof Filters; among: [string | number, string][] }) {
  const { name, any } = strings.filter[of];
  const now = among.find(([value]) => value === filters.value[of]);
  return (
    <span class={now ? 'chip on' : 'chip'}>
      <span class="truncate" dir="auto" aria-hidden="true">
        {now?.[1] ?? name}
      </span>
      <Icon name="down" small />
      <select
        aria-label={name}
        value={now?.[0] ?? ''}
        onChange={(e) => {
          filters.value = { ...filters.value, [of]: among[e.currentTarget.selectedIndex - 1]?.[0] };
        }}
      >
        <option value="">{any}</option>
        {among.map(([value, description]) => (
          <option key={value} value={value}>
            {description}
          </option>
        ))}
      </select>
    </span>
  );
}
