// The staff section "Audit log".

import { useSignal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import type { ListAuditResponseItem } from '@kith/sdk/types';
import { FormError, HelpRow } from '../cases/forms.tsx';
import { label } from '../cases/labels.ts';
import { strings as staff } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { Icon } from '../../ui/icons.tsx';
import { Rows } from '../../ui/rows.tsx';
import { EntryRow } from '../audit/entry.tsx';
import { strings } from '../audit/strings.ts';
import { saveBlob } from '../../ui/save-file.ts';

type SetFilter = (filter: string) => void;

export function AuditLog() {
  const filter = useSignal('');
  const error = useSignal('');
  const setFilter: SetFilter = (text) => {
    filter.value = text.trim();
  };
  const download = async () => {
    error.value = await downloadCheckpoint().then(
      () => '',
      (failure: Error) => failure.message,
    );
  };
  return (
    <div class="audit-page">
      <Rows>
        <HelpRow icon="shield" name={strings.checkpoint} hint={strings.checkpointHint} onClick={download} />
      </Rows>
      <FormError text={error.value} />
      <label class="field">
        <Icon name="search" />
        <input
          type="search"
          autocapitalize="off"
          placeholder={strings.filter}
          aria-label={strings.filter}
          value={filter.value}
          onChange={(e) => setFilter(e.currentTarget.value)}
          onInput={(e) => e.currentTarget.value || setFilter('')}
        />
      </label>
      <Entries key={filter.value} filter={filter.value} setFilter={setFilter} />
    </div>
  );
}

async function downloadCheckpoint() {
  const { checkpoint = '', size = 0 } = await call('Audit.Checkpoint', {});
  saveBlob(new Blob([checkpoint], { type: 'text/plain' }), `audit-checkpoint-${size}.txt`);
}

function Entries({ filter, setFilter }: { filter: string; setFilter: SetFilter }) {
  const query = /^#\d+$/.test(filter) ? { case_id: Number(filter.slice(1)) } : { user_id: filter };
  const { list, more } = usePagedQuery(
    (cursor) => call('Audit.List', { ...query, cursor }),
    (page) => page.items,
    () => false,
    (item) => item.entry!.index,
  );
  if (list === undefined) return null;
  if (!list?.items.length && !list?.page.cursor)
    return <p class="small soft">{list ? strings.noEntries : strings.unavailable}</p>;
  return (
    <>
      <ul class="card rows" aria-label={strings.auditLog}>
        {list.items.map((item) => (
          <Item key={item.entry!.index} item={item} setFilter={setFilter} />
        ))}
      </ul>
      {list.page.cursor && (
        <button class="button" onClick={more}>
          {staff.showMore}
        </button>
      )}
    </>
  );
}

/** Item shows user IDs, not names, which users can change. */
function Item({ item, setFilter }: { item: ListAuditResponseItem; setFilter: SetFilter }) {
  const entry = item.entry!;
  const detail = entry.detail || label(staff.outcomes, entry.action!.split('.')[2]?.toUpperCase());
  const filterChip = (text: string) => (
    <button class="chip" onClick={() => setFilter(text)}>
      <bdi class="truncate">{text}</bdi>
    </button>
  );
  return (
    <EntryRow entry={entry} actor={entry.actor ? item.actor_id || strings.noAccount : entry.actor_name}>
      <span class="audit-tags small">
        {item.subject_id
          ? filterChip(item.subject_id)
          : Boolean(entry.subject) && <span class="chip">{strings.noAccount}</span>}
        {Boolean(entry.case_id) && filterChip(`#${entry.case_id}`)}
        {entry.confidential && <span class="chip warn">{strings.confidential}</span>}
        {entry.single_staff && <span class="chip warn">{strings.singleStaff}</span>}
        {detail && <bdi>{detail}</bdi>}
      </span>
    </EntryRow>
  );
}
