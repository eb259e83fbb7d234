// "Who accessed my data": the audit entries about the user.

import { request } from '../cases/api.ts';
import { HelpRow } from '../cases/forms.tsx';
import { useQuery } from '../../store/queries.ts';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { EntryRow } from './entry.tsx';
import { strings } from './strings.ts';

export const DataAccessRow = () => (
  <HelpRow icon="eye" name={strings.mine} hint={strings.mineHint} onClick={() => openSheet(DataAccess)} />
);

function DataAccess() {
  const [{ value: entries }] = useQuery(
    async () => (await request('Audit.Mine', {})).entries ?? [],
    () => false,
  );
  return (
    <Sheet title={strings.mine}>
      <div class="form scroll" tabIndex={0}>
        <p class="small soft">{strings.mineNote}</p>
        {entries?.length ? (
          <ul class="rows">
            {entries.map((entry, i) => (
              <EntryRow key={i} entry={entry} />
            ))}
          </ul>
        ) : (
          entries !== undefined && <p class="pad">{entries ? strings.noEntries : strings.unavailable}</p>
        )}
      </div>
    </Sheet>
  );
}
