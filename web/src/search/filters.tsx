// What stands below the field while the person searches: the filters and, until they write, the people to whom they write most.

import { useEffect } from 'preact/hooks';
import { titleOf } from '../dialogs/list.tsx';
import { acquaintances, loadAcquaintances } from '../groups/acquaintances.ts';
import { Icon } from '../ui/icons.tsx';
import { archived, chats, dialog, me, nameOf, person, tribes } from '../store/state.ts';
import { serverNow } from '../store/time.ts';
import { t } from '../i18n/all.ts';
import { FrequentContacts } from './frequent.tsx';
import { showsResults, filters, type Filters } from './state.ts';
import { periods } from './periods.ts';
import { results } from './results.ts';
import { strings } from './strings.ts';

/** So many of the latest chats can be chosen. Any other is searched from its own header. */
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

/** Filter looks like a chip. The browser's own list lies over it, which works with any keyboard, finger and screen reader. */
function Filter({ of, among }: { of: keyof Filters; among: [string | number, string][] }) {
  const { name, any } = strings.filter[of];
  const now = among.find(([value]) => value === filters.value[of]);
  return (
    <span class={now ? 'chip on' : 'chip'}>
      <span class="cut" dir="auto" aria-hidden="true">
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
        {among.map(([value, says]) => (
          <option key={value} value={value}>
            {says}
          </option>
        ))}
      </select>
    </span>
  );
}
