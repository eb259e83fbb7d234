// A case as its reporter or requester sees it: a chat with staff.

import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { closeCode } from '../../api/socket.ts';
import type { Case, CaseEntry } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import { useQuery } from '../../store/queries.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { fetchCase, request } from '../cases/api.ts';
import { canAttach, useAttachments } from '../cases/attachments.tsx';
import { CaseBubble } from '../cases/bubble.tsx';
import { ownCasePanels } from './extensions.ts';
import { maxTextLength, useCaseAction } from '../cases/forms.tsx';
import { formatCaseTime, label, ownStatus } from '../cases/labels.ts';
import { ownCases } from '../cases/state.ts';
import { useDraft } from '../../components/form-drafts.ts';
import { me } from '../../store/state.ts';
import { strings } from '../cases/strings.ts';
import { usePolling } from '../../store/query.ts';
import { labels } from './labels.ts';

export const showOwnCase = (id?: number) => openSheet(() => <OwnCaseSheet initialId={id} />);

function OwnCaseSheet({ initialId }: { initialId?: number }) {
  const id = useSignal(initialId); // Undefined until the first message opens a support request.
  const [{ value: loaded }, reload] = useQuery(
    async () => (id.value ? fetchCase(id.value) : undefined),
    (event) => event.type === 'CaseUpdated' && event.body.case?.id === id.value,
  );
  usePolling(reload, Boolean(closeCode.value));
  const listed = ownCases.value.find((own) => own.id === id.value);
  const kind = loaded?.case.kind ?? (initialId ? listed?.kind : 'SUPPORT');
  const count = loaded?.entries.length;
  useEffect(() => {
    if (loaded && (listed?.unread || closeCode.value)) request('Cases.MarkRead', { case_id: id.value }).catch(() => {});
  }, [count, listed]);
  const log = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => log.current!.scrollTo(0, log.current!.scrollHeight), [count]);
  const canReply = loaded ? kind !== 'REPORT' && loaded.case.state !== 'CLOSED' : !initialId;
  return (
    <Sheet title={label(strings.kinds, kind) || labels.helpTitle}>
      {loaded && <Status case={loaded.case} />}
      <div class="scroll own-case" role="log" aria-label={t.messages} tabIndex={0} ref={log}>
        {!id.value && (
          <div class="empty-state">
            <Icon name="chats" />
            <h3>{strings.howCanWeHelp}</h3>
            <p class="small soft">{strings.supportIntro}</p>
          </div>
        )}
        {loaded === null && <p class="empty-state soft">{strings.unavailable}</p>}
        {loaded?.entries.map((entry, i) => (
          <Entry key={i} entry={entry} caseId={id.value!} />
        ))}
        {loaded && kind === 'REPORT' && (
          <CaseBubble text={label(strings.reportResults, loaded.case.outcome) || strings.reportPending} />
        )}
        {loaded && ownCasePanels.map((Panel, i) => <Panel key={i} {...loaded} reload={reload} />)}
      </div>
      {canReply && (
        <Composer
          initialId={initialId}
          caseId={id.value}
          onSent={(caseId) => {
            id.value = caseId;
            void reload();
          }}
        />
      )}
    </Sheet>
  );
}

const Status = ({ case: c }: { case: Case }) => (
  <p class="case-facts" role="status">
    <span class={c.state === 'OPEN' ? 'chip' : 'chip on'}>{ownStatus(c)}</span>
    {c.state !== 'CLOSED' && c.due_at && <span class="small soft">{strings.answerBy(formatCaseTime(c.due_at))}</span>}
  </p>
);

function Entry({
  entry: { type, text, at, reason, decision, evidence, attachments },
  caseId,
}: {
  entry: CaseEntry;
  caseId: number;
}) {
  switch (type) {
    case 'MESSAGE':
    case 'REPORT':
      return (
        <CaseBubble outgoing title={label(strings.reasons, reason)} text={text} at={at}>
          {attachments && (
            <Lazy
              load={() => import('../cases/evidence.tsx')}
              name="CaseAttachments"
              props={{ attachments, caseId, at, author: me.value }}
              quiet
            />
          )}
        </CaseBubble>
      );
    case 'EVIDENCE':
      return (
        <CaseBubble variant="outlined" title={strings.yourContent} at={evidence?.sent_at}>
          <Lazy
            load={() => import('../cases/evidence.tsx')}
            name="EvidenceContent"
            props={{ evidence: evidence ?? {}, caseId, author: me.value }}
            quiet
          />
        </CaseBubble>
      );
    case 'EXTENSION':
      return <CaseBubble title={strings.extended} text={text} at={at} />;
    default:
      return <CaseBubble title={label(strings.results, decision?.outcome) || strings.team} text={text} at={at} />;
  }
}

function Composer({
  initialId,
  caseId,
  onSent,
}: {
  initialId?: number;
  caseId?: number;
  onSent: (caseId: number) => void;
}) {
  const form = `case ${initialId ?? 'new'}`;
  const draft = useDraft(form, 'text', '');
  const field = useRef<HTMLTextAreaElement>(null);
  const { run, busy, error } = useCaseAction();
  const hasKeyboard = !matchMedia('(pointer: coarse)').matches;
  useEffect(() => {
    if (hasKeyboard) field.current!.focus();
  }, []);
  const attachments = useAttachments(form);
  const text = draft.value.trim() || attachments.all.map((a) => a.file.name).join(', '); // The server requires a text.
  async function send(event: Event) {
    event.preventDefault();
    if (!text || attachments.uploading) return;
    const message = { text, attachments: attachments.refs };
    const sentTo = caseId
      ? (await run('Cases.Reply', { case_id: caseId, ...message })) && caseId
      : (await run('Cases.Open', { kind: 'SUPPORT', ...message }))?.case_id;
    if (!sentTo) return;
    draft.value = draft.value.replace(text, '').trimStart(); // Keep what was typed in the meantime.
    for (const { file } of attachments.all) attachments.remove(file);
    onSent(sentTo);
  }
  return (
    <>
      {error}
      {attachments.list}
      <form class="composer" onSubmit={send}>
        {canAttach && (
          <button type="button" class="icon" aria-label={strings.attach} onClick={attachments.pick}>
            <Icon name="attach" />
          </button>
        )}
        <textarea
          class="text"
          ref={field}
          rows={1}
          dir="auto"
          maxLength={maxTextLength}
          placeholder={t.message}
          aria-label={t.message}
          value={draft.value}
          onInput={(e) => {
            draft.value = e.currentTarget.value;
          }}
          onKeyDown={(e) => {
            if (e.key === 'Enter' && !e.shiftKey && hasKeyboard) void send(e);
          }}
        />
        <button class="icon send" aria-label={t.send} aria-disabled={!text || busy || attachments.uploading}>
          <Icon name="send" />
        </button>
      </form>
    </>
  );
}
