// The report sheet: first the reason, then details and options.

import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { randomId } from '../../api/session.ts';
import { call } from '../../api/socket.ts';
import { t } from '../../i18n/index.ts';
import { age } from '../../store/age.ts';
import { isAssistant } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { lastError } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { Icon } from '../../ui/icons.tsx';
import { moveFocus } from '../../ui/keyboard.ts';
import { Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { AttachmentField, useAttachments } from './attachments.tsx';
import { FormError, TextArea } from './forms.tsx';
import { strings } from './strings.ts';
import type { ReportSender } from './types.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import type { ReportOptions, ReportTarget } from '../../slots/reports.ts';

type Reason = keyof typeof strings.reasons;

/** The server's limit for the details, in characters. */
const maxDetailsLength = 1024;

export async function showReport(target: ReportTarget, options: ReportOptions = {}) {
  const author = options.author ?? target.user_id;
  let decrypted: ReportSender | undefined;
  if (target.seq && isEncrypted(target.conversation_id)) {
    const { prepareReport } = await import('./encrypted-report.ts');
    decrypted = await prepareReport(target.conversation_id!, target.seq, author);
    if (!decrypted) return showReport({ user_id: author }); // This device cannot read the message.
  }
  const send: ReportSender = decrypted ?? ((fields) => call('Reports.Send', { ...target, ...fields }));
  openSheet(() => (
    <ReportSheet
      {...options}
      draft={`report ${Object.values(target).join(' ')}`}
      author={author}
      isProfile={Boolean(target.user_id && !target.room_message)}
      encrypted={Boolean(decrypted)}
      send={send}
    />
  ));
}

interface Props extends ReportOptions {
  draft: string;
  isProfile: boolean;
  encrypted: boolean;
  send: ReportSender;
}

function ReportSheet(props: Props) {
  const reason = useDraft<Reason | undefined>(props.draft, 'reason', undefined);
  const body = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => body.current!.querySelector('button')!.focus(), [reason.value]);
  const hidden: Partial<Record<Reason, boolean>> = {
    RULES: !props.inTribe,
    FALSE_AGE: !props.isProfile || !age.value.asked,
    SCRAPING: true, // Only detectors use it.
  };
  const reasons = (Object.keys(strings.reasons) as Reason[]).filter((r) => !hidden[r]);
  return (
    <Sheet title={t.report}>
      <div class="scroll report-sheet" ref={body}>
        {reason.value ? (
          <ReportForm
            {...props}
            reason={reason.value}
            back={() => {
              reason.value = undefined;
            }}
          />
        ) : (
          <>
            <p class="small soft pad">{strings.chooseReason}</p>
            <ul class="menu" onKeyDown={moveFocus}>
              {reasons.map((r) => (
                <li key={r}>
                  <button
                    data-item
                    onClick={() => {
                      reason.value = r;
                    }}
                  >
                    <span class="grow">{strings.reasons[r]}</span>
                    <Icon name="next" small />
                  </button>
                </li>
              ))}
            </ul>
          </>
        )}
      </div>
    </Sheet>
  );
}

function ReportForm({
  reason,
  back,
  author,
  inTribe,
  hasEarlier,
  isRequest = false,
  encrypted,
  draft,
  send,
}: Props & { reason: Reason; back: () => void }) {
  const text = useDraft(draft, 'text', '');
  const includeEarlier = useDraft(draft, 'earlier', isRequest);
  const alsoBlock = useDraft(draft, 'block', isRequest);
  const attachments = useAttachments(draft);
  const busy = useSignal(false);
  const error = useSignal('');
  const form = useRef<HTMLFormElement>(null);
  const canBlock = author && !isAssistant(author) && !person(author).blocked;
  async function submit(event: Event) {
    event.preventDefault();
    if (busy.value || attachments.uploading) return;
    busy.value = true;
    error.value = '';
    try {
      // A retry needs no stable request ID, because a user counts once per case.
      await send({
        request_id: randomId(),
        reason,
        text: text.value.trim(),
        include_earlier: includeEarlier.value,
        attachments: attachments.refs,
      });
      clearDraft(draft);
      // Block only afterward, because blocking deletes a message request.
      if (canBlock && alsoBlock.value) (await import('../../users/people/actions.tsx')).block(author);
      if (form.current) closeSheet();
      lastError.value = strings.reportSent;
    } catch (e) {
      (form.current ? error : lastError).value = (e as Error).message; // The user may have closed the sheet.
    }
    busy.value = false;
  }
  return (
    <form class="form" ref={form} onSubmit={submit}>
      <div class="report-reason">
        <button type="button" class="icon" aria-label={t.back} onClick={back}>
          <Icon name="back" />
        </button>
        <h3>{strings.reasons[reason]}</h3>
      </div>
      <TextArea
        label={strings.details}
        maxLength={maxDetailsLength}
        value={text.value}
        set={(value) => {
          text.value = value;
        }}
      />
      <AttachmentField of={attachments} />
      {(hasEarlier || canBlock) && (
        <ul class="rows">
          {hasEarlier && (
            <Switch
              name={strings.includeEarlier}
              hint={strings.includeEarlierHint}
              on={includeEarlier.value}
              set={(on) => {
                includeEarlier.value = on;
              }}
            />
          )}
          {canBlock && (
            <Switch
              name={strings.alsoBlock(nameOf(person(author)))}
              on={alsoBlock.value}
              set={(on) => {
                alsoBlock.value = on;
              }}
            />
          )}
        </ul>
      )}
      <p class="small soft">
        {encrypted ? strings.toStaffDecrypted : inTribe && reason !== 'FALSE_AGE' ? strings.toTribe : strings.toStaff}
        {inTribe && attachments.all.length > 0 && ` ${strings.attachmentsToStaff}`}
      </p>
      <FormError text={error.value} />
      <footer class="form-actions">
        <button class="button main" disabled={busy.value || attachments.uploading}>
          {strings.sendReport}
        </button>
      </footer>
    </form>
  );
}
