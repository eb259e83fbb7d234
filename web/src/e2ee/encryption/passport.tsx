// Passport: personal documents in the vault. Each has its own key, which is stored with its title and file name
// in the item's encrypted data.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { randomId } from '../../api/session.ts';
import { connected } from '../../api/socket.ts';
import { openFilePicker } from '../../components/file-picker.ts';
import { formatBytes, t } from '../../i18n/index.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import type { FileSecret } from '@kith/sdk/encryption/files';
import { showError } from './secret.tsx';
import { strings } from './strings.ts';
import { pendingPuts, readItem, vault } from './vault.ts';

const passportPrefix = 'passport/';
const maxDocuments = 20;
const maxDocumentBytes = 10 * 2 ** 20;

/** PassportDocument is the data of a Passport item. */
export interface PassportDocument {
  title: string;
  name: string;
  file: FileSecret;
}

const sheets = () => import('./passport-sheets.tsx');

export function PassportSection() {
  const items = (vault.value ?? []).filter(({ name }) => name!.startsWith(passportPrefix));
  const uploads = pendingPuts(passportPrefix).filter((s) => !items.some(({ name }) => name === s.request.name));
  const add = async ([file]: File[]) => {
    if (!file!.size || file!.size > maxDocumentBytes)
      showError(new Error(strings.tooLarge(formatBytes(maxDocumentBytes))));
    else (await sheets()).addDocument(passportPrefix + randomId(), file!);
  };
  return (
    <>
      <h2>{strings.passport}</h2>
      <Rows>
        <li class="small soft">{strings.passportDescription(maxDocuments, formatBytes(maxDocumentBytes))}</li>
        {items
          .toSorted((a, b) => a.updated_at! - b.updated_at!)
          .map(({ name }) => (
            <DocumentRow key={name} item={name!} />
          ))}
        {uploads.map(({ id }) => (
          <li key={id} class="soft">
            <Icon name="clock" />
            {strings.uploading}
          </li>
        ))}
        {items.length + uploads.length < maxDocuments && (
          <li>
            <button class="wide" onClick={() => openFilePicker('', false, (files) => void add(files))}>
              <Icon name="plus" />
              {strings.addDocument}
            </button>
          </li>
        )}
      </Rows>
    </>
  );
}

function DocumentRow({ item }: { item: string }) {
  const state = useSignal<{ ref?: string; value?: PassportDocument; failed?: boolean }>({});
  useEffect(() => {
    if (!connected.value || state.value.value) return;
    readItem<PassportDocument>(item).then(
      (entry) => {
        state.value = entry;
      },
      () => {
        state.value = { failed: true };
      },
    );
  }, [connected.value]);
  const { ref, value, failed } = state.value;
  const title = value?.title ?? (failed ? strings.unreadable : t.loading);
  const remove = () =>
    confirm(strings.deleteDocument(title), strings.deleteDocumentDescription, t.delete, () => {
      vault.mutate('Vault.Delete', { name: item }).catch(() => {}); // The outbox reports the error.
    });
  return (
    <li class="passport-document">
      <button class="wide" disabled={!value} onClick={async () => (await sheets()).openDocument(ref!, value!)}>
        <Icon name="file" />
        <RowLabel name={title} hint={value && `${value.name} · ${formatBytes(value.file.bytes)}`} />
      </button>
      <button class="icon" aria-label={`${t.delete}: ${title}`} onClick={remove}>
        <Icon name="bin" />
      </button>
    </li>
  );
}
