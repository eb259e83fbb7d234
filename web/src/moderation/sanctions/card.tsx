// The components that users and reviewers share.

import type { ComponentChildren } from 'preact';
import type { Sanction } from '@kith/sdk/types';
import { AttachmentField, useAttachments } from '../cases/attachments.tsx';
import { TextArea, useCaseAction } from '../cases/forms.tsx';
import { joinLabels, label } from '../cases/labels.ts';
import { strings as common } from '../cases/strings.ts';
import { formatDateTime, t } from '../../i18n/index.ts';
import { dialog } from '../../store/state.ts';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import './sanctions.css';

export function SanctionCard({ sanction: s, children }: { sanction: Sanction; children?: ComponentChildren }) {
  const title = label(strings.kinds, s.kind);
  const chat = dialog(s.conversation_id ?? s.tribe_id ?? 0);
  const place = !chat?.settings?.hidden && chat?.info?.name;
  const decider = s.automated ? strings.automated : s.tribe_id ? strings.byTribe : strings.byStaff;
  return (
    <article class="card sanction" aria-label={title}>
      <header>
        <b class="grow">{title}</b>
        {(s.kind !== 'REMOVED' || s.state === 'LIFTED') && (
          <span class={`chip ${label({ ACTIVE: 'bad', LIFTED: 'good' }, s.state)}`}>
            {label(strings.states, s.state)}
          </span>
        )}
      </header>
      {s.statement && <blockquote dir="auto">{s.statement}</blockquote>}
      <dl class="small">
        <Fact name={strings.rule} value={label(common.reasons, s.rule)} />
        <Fact
          name={s.content_removed ? strings.removed : strings.concerns}
          value={joinLabels(label(common.subjects, s.subject), place)}
        />
        <Fact name={strings.decided} value={joinLabels(formatDateTime(s.at!), decider)} />
        {s.state === 'ACTIVE' && (
          <Fact name={strings.ends} value={s.until ? formatDateTime(s.until) : strings.indefinite} />
        )}
      </dl>
      {children}
    </article>
  );
}

const Fact = ({ name, value }: { name: string; value: string }) =>
  value ? (
    <>
      <dt class="soft">{name}</dt>
      <dd>{value}</dd>
    </>
  ) : null;

interface ReasonSheetProps {
  draft: string;
  title: string;
  field: string;
  hint: string;
  action: string;
  takesAttachments?: boolean;
  send: (
    run: ReturnType<typeof useCaseAction>['run'],
    text: string,
    attachments: string[],
  ) => Promise<object | undefined>;
  onSent: () => void;
}

/** ReasonSheet asks for an explanation, and sends a command with it. */
export function ReasonSheet({ draft, title, field, hint, action, takesAttachments, send, onSent }: ReasonSheetProps) {
  const text = useDraft(draft, 'text', '');
  const attachments = useAttachments(draft);
  const { run, busy, error } = useCaseAction();
  async function submit(event: Event) {
    event.preventDefault();
    if (attachments.uploading) return;
    if (!(await send(run, text.value.trim(), attachments.refs))) return;
    clearDraft(draft);
    closeSheet();
    onSent();
  }
  return (
    <Sheet title={title}>
      <form onSubmit={submit}>
        <div class="form">
          <TextArea
            label={field}
            rows={5}
            required
            value={text.value}
            set={(value) => {
              text.value = value;
            }}
          />
          {takesAttachments && <AttachmentField of={attachments} />}
          <p class="small soft">{hint}</p>
          {error}
        </div>
        <footer class="form-actions">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button class="button main" aria-disabled={busy || attachments.uploading}>
            {action}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}
