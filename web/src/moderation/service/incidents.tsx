// Opening an incident case, and writing and reviewing its notice.

import { useSignal } from '@preact/signals';
import type { CaseDecision, IncidentNotice, ServiceAudience } from '@kith/sdk/types';
import { TextArea, useCaseAction } from '../cases/forms.tsx';
import type { OutcomeDetailsProps, OutcomeFieldsProps } from '../cases/types.ts';
import { language, languages } from '../../i18n/index.ts';
import { navigate, toStaff } from '../../route.ts';
import { Select } from '../../ui/rows.tsx';
import { AudienceFields, describeAudience, describeCounts, useDryRun } from './audience.tsx';
import { offers } from '../../store/features.ts';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';

const sections = ['what_happened', 'impact', 'measures', 'advice'] as const;
/** The server's limit for each section, in characters. */
const maxSectionLength = 950;

export function NewIncident() {
  const text = useDraft('incident', 'text', '');
  const { run, busy, error } = useCaseAction();
  async function submit(event: Event) {
    event.preventDefault();
    const opened = await run('Cases.Open', { kind: 'INCIDENT', text: text.value });
    if (!opened) return;
    clearDraft('incident');
    navigate(toStaff(opened.case_id));
  }
  return (
    <form class="form service-form" aria-label={strings.newIncident} onSubmit={submit}>
      <p class="soft">{strings.incidentHint}</p>
      <TextArea
        label={strings.incidentNote}
        value={text.value}
        set={(value) => {
          text.value = value;
        }}
        rows={6}
        required
      />
      {error}
      <button class="button main" disabled={busy}>
        {strings.openIncident}
      </button>
    </form>
  );
}

/** notifyForm is the decision form of the outcome NOTIFY. */
export const notifyForm = {
  initial: (): CaseDecision => ({ incident: { language: language.value, audience: { everyone: true } } }),
  Fields: NoticeFields,
  Details: NoticeDetails,
};

function NoticeFields({ decision: { incident = {} }, set }: OutcomeFieldsProps) {
  const change = (patch: IncidentNotice) => set({ incident: { ...incident, ...patch } });
  return (
    <div class="form service-form">
      <p class="small soft">
        {offers('restricted_sign_up') && !offers('public_pages') ? strings.privateHint : strings.publicHint}
      </p>
      {sections.map((key) => (
        <div key={key}>
          <p class="small soft" aria-hidden="true">
            {strings.sections[key]}
          </p>
          <TextArea
            label={strings.sections[key]}
            value={incident[key]}
            set={(text) => change({ [key]: text })}
            rows={2}
            maxLength={maxSectionLength}
            required
          />
        </div>
      ))}
      <AudienceFields audience={incident.audience!} set={(audience) => change({ audience })}>
        <Select
          name={strings.language}
          now={incident.language!}
          among={Object.entries(languages)}
          set={(code) => change({ language: code })}
        />
      </AudienceFields>
      <RecipientCount key={JSON.stringify(incident.audience)} audience={incident.audience!} />
    </div>
  );
}

function NoticeDetails({ decision: { incident } }: OutcomeDetailsProps) {
  if (!incident) return null;
  return (
    <dl class="service-item">
      {sections.map((key) => (
        <Detail key={key} name={strings.sections[key]} text={incident[key]} />
      ))}
      <Detail name={strings.audience} text={describeAudience(incident.audience!)} />
    </dl>
  );
}

const Detail = ({ name, text }: { name: string; text?: string }) => (
  <div>
    <dt>
      <b>{name}</b>
    </dt>
    <dd class="service-text" dir="auto">
      {text}
    </dd>
  </div>
);

function RecipientCount({ audience }: { audience: ServiceAudience }) {
  const result = useSignal('');
  const { count, busy, error } = useDryRun();
  async function onClick() {
    const counts = await count('SECURITY', audience); // An incident notice has the same recipients.
    result.value = counts ? describeCounts(counts) : '';
  }
  return (
    <div class="service-count">
      <button type="button" class="button little" disabled={busy} onClick={onClick}>
        {busy ? strings.counting : strings.count}
      </button>
      <span class="small" role="status">
        {result.value}
      </span>
      {error}
    </div>
  );
}
