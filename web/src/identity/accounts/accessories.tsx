// Lists, renames and unpairs accessories. Pairing requires a phone app.

import { useSignal } from '@preact/signals';
import type { Accessory, ListAccessoriesResponse } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { userResource, type Action } from '../../store/resource.ts';
import { formatDate, formatDateTime, t } from '../../i18n/index.ts';

function after(existing: ListAccessoriesResponse, { method, request }: Action): ListAccessoriesResponse {
  if (method === 'Accessories.Unpair')
    return { ...existing, accessories: existing.accessories?.filter((a) => a.id !== request.id) };
  if (method === 'Accessories.Rename')
    return {
      ...existing,
      accessories: existing.accessories?.map((a) => (a.id === request.id ? { ...a, name: request.name } : a)),
    };
  return existing;
}

const paired = userResource<ListAccessoriesResponse>({
  key: 'accessories',
  initial: {},
  apply: after,
  events: ['AccessoriesChanged'],
  async fetcher(call) {
    const { accessories, log } = await call('Accessories.List', {});
    return { accessories: accessories?.map(({ id, name, at }) => ({ id, name, at })), log }; // Don't cache fingerprints; they are unused here.
  },
});

const maxName = 40;

export function Accessories() {
  const { accessories = [], log = [] } = paired.value;
  if (!accessories.length && !log.length) return null;
  const row = (name: string, hint: string, sheet: typeof Log) => (
    <li>
      <button class="wide" aria-haspopup="dialog" onClick={() => openSheet(sheet)}>
        <RowLabel name={name} hint={hint} />
        <span class="value">
          <Icon name="next" small />
        </span>
      </button>
    </li>
  );
  return (
    <>
      <h2>{t.accessories}</h2>
      <Rows>
        {accessories.map((a) =>
          row(a.name!, `${t.accessoryDid.PAIRED} · ${formatDate(a.at!)}`, () => <Edit accessory={a} />),
        )}
        {row(t.accessoryLog, t.accessoryLogDescription, Log)}
      </Rows>
    </>
  );
}

function Edit({ accessory: { id, name: old = '' } }: { accessory: Accessory }) {
  const name = useSignal(old);
  const end = (done: Promise<unknown>) => {
    closeSheet();
    done.catch(() => {}); // The outbox already shows the error in a toast.
  };
  return (
    <Sheet title={old}>
      <form
        class="form"
        onSubmit={(e) => {
          e.preventDefault();
          end(paired.mutate('Accessories.Rename', { id, name: name.value.trim() }));
        }}
      >
        <label class="field">
          <input
            autofocus
            aria-label={t.accessoryName}
            placeholder={t.accessoryName}
            dir="auto"
            autocomplete="off"
            maxLength={maxName}
            value={name.value}
            onInput={(e) => {
              name.value = e.currentTarget.value;
            }}
          />
        </label>
        <footer class="form-actions">
          <button type="button" class="button bad" onClick={() => end(paired.mutate('Accessories.Unpair', { id }))}>
            {t.unpair}
          </button>
          <button class="button main" disabled={!name.value.trim()}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

const Log = () => (
  <Sheet title={t.accessoryLog}>
    <ul class="rows scroll" tabIndex={0}>
      {paired.value.log?.map((e) => (
        <li>
          <RowLabel name={e.name!} hint={t.accessoryDid[e.what!]} />
          <time class="small soft">{formatDateTime(e.at!)}</time>
        </li>
      ))}
    </ul>
  </Sheet>
);
