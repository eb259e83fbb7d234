// The user's side of a rights request: the form, the granted export, and the restriction.

import { useEffect, useRef } from 'preact/hooks';
import { request } from '../cases/api.ts';
import { AttachmentField, useAttachments, type Attachment } from '../cases/attachments.tsx';
import { HelpRow, TextArea, useCaseAction } from '../cases/forms.tsx';
import type { CasePanelProps } from '../cases/types.ts';
import { formatDateTime, t } from '../../i18n/index.ts';
import { saveExport } from '../../identity/legal/save-export.ts';
import { useQuery } from '../../store/queries.ts';
import { Radio, Rows } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { DownloadButton, type Right, rightOptions } from './controls.tsx';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { openOwnCase } from '../cases/slots.ts';
import { strings } from './strings.ts';

/** DataRights appears in the privacy settings. */
export const DataRights = () => (
  <>
    <Rows>
      <DataRequestRow />
    </Rows>
    <Restriction />
  </>
);

export const DataRequestRow = () => (
  <HelpRow
    icon="shield"
    name={strings.request}
    hint={strings.requestHint}
    onClick={() => openSheet(() => <RequestSheet />)}
  />
);

interface Draft {
  right: Right;
  text: string;
}

function RequestSheet({ confirmed, attached }: { confirmed?: Draft; attached?: readonly Attachment[] }) {
  const draft = useDraft<Draft>('rights request', 'fields', { right: 'ACCESS', text: '' });
  const set = (patch: Partial<Draft>) => {
    draft.value = { ...draft.value, ...patch };
  };
  const attachments = useAttachments('rights request', attached);
  const { run, busy, error } = useCaseAction();
  const handedOver = useRef(false); // Keeps a double click from sending two requests.
  // The identity check comes last, because it could expire while the user types. It replaces this sheet, so a
  // new sheet sends the request.
  async function submit(event: Event) {
    event.preventDefault();
    if (busy || attachments.uploading) return;
    const { withReauthentication } = await import('../../identity/accounts/credentials.ts');
    withReauthentication(() => {
      if (!handedOver.current) openSheet(() => <RequestSheet confirmed={draft.peek()} attached={attachments.all} />);
      handedOver.current = true;
    });
  }
  useEffect(() => {
    if (confirmed)
      void run('Cases.Open', { kind: 'RIGHTS', ...confirmed, attachments: attachments.refs }).then((c) => {
        if (!c) return;
        clearDraft('rights request');
        openOwnCase(c.case_id);
      });
  }, []);
  return (
    <Sheet title={strings.request}>
      <form class="form scroll" onSubmit={submit}>
        <ul class="rows">
          {rightOptions().map(([right, name]) => (
            <Radio
              key={right}
              group="right"
              name={name}
              on={draft.value.right === right}
              choose={() => set({ right })}
            />
          ))}
        </ul>
        <TextArea label={strings.details} required value={draft.value.text} set={(text) => set({ text })} />
        <AttachmentField of={attachments} />
        <p class="small soft">{strings.replyHint}</p>
        {error}
        <footer class="form-actions">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button class="button main" aria-disabled={busy || attachments.uploading}>
            {strings.send}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

/** DecisionResult lets the requester use what staff have granted. */
export function DecisionResult({ case: c }: CasePanelProps) {
  if (c.outcome === 'EXPORT') return <GrantedExport />;
  return c.outcome === 'RESTRICT' ? <Restriction /> : null;
}

function GrantedExport() {
  const [state] = useQuery(
    () => request('Accounts.GetExport', {}),
    ({ type }) => type === 'ExportRequested' || type === 'ExportStopped',
  );
  const times = state.value?.times;
  if (!times || times.device_id) return null; // An export with a device is a later one that the user requested.
  return (
    <section class="card rights-card" aria-label={strings.yourCopy}>
      <h3>{strings.yourCopy}</h3>
      <p class="small soft">{strings.availableUntil(formatDateTime(times.until!))}</p>
      <DownloadButton save={saveExport} />
    </section>
  );
}

function Restriction() {
  const [state, reload] = useQuery(
    () => request('DataRights.GetRestriction', {}),
    ({ type }) => type === 'ProcessingRestrictionChanged',
  );
  const { run, busy, error } = useCaseAction();
  if (!state.value?.since) return null;
  return (
    <section class="card rights-card" aria-label={strings.restricted}>
      <h3>{strings.restricted}</h3>
      <p class="small soft">{strings.restrictedSince(formatDateTime(state.value.since))}</p>
      <button
        class="button little"
        aria-disabled={busy}
        onClick={() => run('DataRights.EndRestriction', {}).then(reload)}
      >
        {strings.endRestriction}
      </button>
      {error}
    </section>
  );
}
