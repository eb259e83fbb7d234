// The staff section that sends service messages and shows their progress.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Reply, Request } from '../../api/socket.ts';
import type { ServiceMessage, ServiceMessageCategory } from '@kith/sdk/types';
import { request } from '../cases/api.ts';
import { FormError, TextArea, useCaseAction } from '../cases/forms.tsx';
import { staffRoles } from '../../store/staff-roles.ts';
import { formatDateTime } from '../../i18n/index.ts';
import { Rows, Select } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { AudienceFields, describeCounts, useDryRun } from './audience.tsx';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { pollInterval } from '../../store/query.ts';

/** The server's limits, in characters. */
const maxTitleLength = 100;
const maxTextLength = 3900;
/** How often to refetch the list during a delivery, in ms. */
const progressInterval = 1500;

const isAdmin = () => staffRoles.value.includes('ADMIN');

export function ServiceMessages() {
  const page = useSignal<Reply<'ServiceMessages.List'> | undefined>(undefined);
  const cursor = useSignal('');
  const error = useSignal('');
  async function load(from = cursor.value) {
    cursor.value = from;
    try {
      const reply = await request('ServiceMessages.List', { cursor: from });
      if (cursor.value === from) page.value = reply;
      error.value = '';
    } catch (e) {
      error.value = (e as Error).message;
    }
  }
  const { messages = [], categories, cursor: older } = page.value ?? {};
  const sending = messages.some((m) => m.state === 'SENDING');
  useEffect(() => {
    void load();
    const timer = setInterval(() => document.hidden || load(), sending ? progressInterval : pollInterval);
    return () => clearInterval(timer);
  }, [sending]);
  return (
    <>
      {isAdmin() && categories && <Compose categories={categories} onSent={() => load('')} />}
      <h2>{strings.history}</h2>
      <FormError text={error.value} />
      {messages.length > 0 ? (
        <Rows>
          {messages.map((m) => (
            <Delivery key={m.id} message={m} />
          ))}
        </Rows>
      ) : (
        page.value && !older && <p class="soft">{strings.noMessages}</p>
      )}
      {older && (
        <button class="button below" onClick={() => load(older)}>
          {strings.older}
        </button>
      )}
      {cursor.value && (
        <button class="button below" onClick={() => load('')}>
          {strings.newest}
        </button>
      )}
    </>
  );
}

type Draft = Request<'ServiceMessages.Send'>;

function Compose({ categories, onSent }: { categories: ServiceMessageCategory[]; onSent: () => void }) {
  const draft = useDraft<Draft>('service message', 'message', {
    category: 'SERVICE',
    audience: { everyone: true },
    title: '',
    text: '',
  });
  const set = (patch: Draft) => {
    draft.value = { ...draft.value, ...patch };
  };
  const dryRun = useDryRun();
  const { run, busy, error } = useCaseAction();
  async function send(reviewed: Draft) {
    if (!(await run('ServiceMessages.Send', reviewed))) return;
    set({ title: '', text: '' });
    clearDraft('service message');
    onSent();
  }
  async function review(event: Event) {
    event.preventDefault();
    const reviewed = draft.value;
    const counts = await dryRun.count(reviewed.category!, reviewed.audience!);
    if (counts)
      confirm(
        reviewed.title!,
        `${strings.confirmSend} ${describeCounts(counts)}`,
        strings.send,
        () => void send(reviewed),
        undefined,
        'main',
      );
  }
  return (
    <>
      <h2>{strings.newMessage}</h2>
      <form class="form service-form" aria-label={strings.newMessage} onSubmit={review}>
        <AudienceFields audience={draft.value.audience!} set={(audience) => set({ audience })}>
          <Select
            name={strings.category}
            hint={strings.categoryHints[draft.value.category!]}
            now={draft.value.category!}
            among={categories.map((c) => [c, strings.categories[c] ?? c] as const)}
            set={(category) => set({ category })}
          />
        </AudienceFields>
        <label class="field">
          <input
            required
            dir="auto"
            maxLength={maxTitleLength}
            placeholder={strings.title}
            aria-label={strings.title}
            value={draft.value.title}
            onInput={(e) => set({ title: e.currentTarget.value })}
          />
        </label>
        <TextArea
          label={strings.text}
          value={draft.value.text}
          set={(text) => set({ text })}
          rows={5}
          maxLength={maxTextLength}
          required
        />
        {dryRun.error}
        {error}
        <button class="button main" disabled={busy || dryRun.busy}>
          {dryRun.busy ? strings.counting : strings.review}
        </button>
      </form>
    </>
  );
}

function Delivery({ message: m }: { message: ServiceMessage }) {
  const { run, busy, error } = useCaseAction();
  const [title, ...lines] = m.text?.text?.split('\n') ?? [];
  const sending = m.state === 'SENDING';
  return (
    <li>
      <div class="grow service-item">
        {title ? (
          <details>
            <summary>
              <b dir="auto">{title}</b>
            </summary>
            <p class="service-text" dir="auto">
              {lines.join('\n').trim()}
            </p>
          </details>
        ) : (
          <b>{strings.listed}</b>
        )}
        <span class="small soft">
          {[strings.categories[m.category!], formatDateTime(m.started_at!), strings.states[m.state!]].join(' · ')}
        </span>
        {sending && <progress max={100} value={m.percent ?? 0} aria-label={strings.states.SENDING} />}
        <span class="small">{describeCounts(m)}</span>
        {error}
      </div>
      {sending && isAdmin() && m.category !== 'INCIDENT' && (
        <button class="button little" disabled={busy} onClick={() => run('ServiceMessages.Cancel', { id: m.id })}>
          {strings.stop}
        </button>
      )}
    </li>
  );
}
