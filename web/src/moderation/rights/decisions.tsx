// The decision forms of rights requests and legal cases.

import type { CaseDecisionOutcome, HoldScope, ProfileCorrection } from '@kith/sdk/types';
import { joinLabels } from '../cases/labels.ts';
import type { OutcomeDetailsProps, OutcomeFieldsProps } from '../cases/types.ts';
import { Switch } from '../../ui/rows.tsx';
import { Input } from './controls.tsx';
import { strings } from './strings.ts';

/** Effect explains an outcome that has no fields. */
export function Effect({ case: c, decision }: OutcomeFieldsProps) {
  const effects: Partial<Record<CaseDecisionOutcome, string>> = {
    EXPORT: c.request?.letter ? strings.letterExportEffect : strings.exportEffect,
    ERASE: strings.eraseEffect,
    RESTRICT: strings.restrictEffect,
  };
  const text = effects[decision.outcome!] ?? (c.copies?.length && strings.closeEffect);
  return text ? <p class="small">{text}</p> : null;
}

const profileFields = ['first_name', 'last_name', 'bio', 'gender'] as const;

const correctedFields = (correction: ProfileCorrection = {}) =>
  profileFields.filter((f) => correction[f] !== undefined);

export function CorrectionFields({ decision: { correction }, set }: OutcomeFieldsProps) {
  const change = (field: string, value?: string) => set({ correction: { ...correction, [field]: value } });
  const chosen = correctedFields(correction);
  return (
    <>
      <ul class="rows">
        {profileFields.map((field) => (
          <Switch
            key={field}
            name={strings.fields[field]}
            on={chosen.includes(field)}
            set={(on) => change(field, on ? '' : undefined)}
          />
        ))}
      </ul>
      {chosen.map((field) => (
        <Input
          key={field}
          label={strings.fields[field]}
          initial={correction![field]}
          set={(value) => change(field, value)}
        />
      ))}
    </>
  );
}

export const CorrectionDetails = ({ decision: { correction } }: OutcomeDetailsProps) => (
  <>
    {correctedFields(correction).map((field) => (
      <p key={field} class="small">
        {strings.fields[field]}: <bdi>{correction![field] || strings.cleared}</bdi>
      </p>
    ))}
  </>
);

const dayMs = 24 * 60 * 60 * 1000;

export function HoldFields({
  case: c,
  decision: { scope, renew = false, keep_deadline = false },
  set,
}: OutcomeFieldsProps) {
  const narrow = (patch: HoldScope) => set({ scope: { ...scope, ...patch } });
  return (
    <>
      <p class="small">{strings.holdEffect}</p>
      <ul class="rows">
        {c.copies && <Switch name={strings.renew} on={renew} set={(renew) => set({ renew, scope: undefined })} />}
        <Switch
          name={strings.keepDeadline}
          hint={strings.keepDeadlineHint}
          on={keep_deadline}
          set={(keep_deadline) => set({ keep_deadline })}
        />
      </ul>
      {!renew && (
        <>
          <Input
            label={strings.chatIds}
            initial={scope?.conversation_ids?.join(', ')}
            pattern="[0-9, ]*"
            set={(ids) => narrow({ conversation_ids: ids.match(/\d+/g)?.map(Number) })}
          />
          <div class="hold-period">
            <Input
              label={strings.firstDay}
              initial={scope?.from ? utcDate(scope.from) : ''}
              type="date"
              set={(date) => narrow({ from: date ? Date.parse(date) : undefined })}
            />
            <Input
              label={strings.lastDay}
              initial={scope?.until ? utcDate(scope.until - dayMs) : ''}
              type="date"
              set={(date) => narrow({ until: date ? Date.parse(date) + dayMs : undefined })}
            />
          </div>
        </>
      )}
    </>
  );
}

export const HoldDetails = ({ decision: { renew, scope, keep_deadline } }: OutcomeDetailsProps) => (
  <p class="small">
    {joinLabels(renew ? strings.renew : describeScope(scope), keep_deadline ? strings.keepDeadline : '')}
  </p>
);

export function DisclosureFields({ decision, set }: OutcomeFieldsProps) {
  const { notice_forbidden = false } = decision;
  return (
    <>
      <p class="small">{strings.discloseEffect}</p>
      <ul class="rows">
        <Switch
          name={strings.forbidNotice}
          hint={strings.forbidNoticeHint}
          on={notice_forbidden}
          set={(notice_forbidden) => set({ notice_forbidden, notice_delay_days: undefined })}
        />
      </ul>
      {!notice_forbidden && (
        <Input
          label={strings.noticeDelay}
          initial={decision.notice_delay_days?.toString()}
          pattern="[0-9]{0,4}"
          set={(days) => set({ notice_delay_days: Number(days) || undefined })}
        />
      )}
      <DisclosureDetails decision={decision} />
    </>
  );
}

/** DisclosureDetails tells the approver whether and when the user is notified. */
export function DisclosureDetails({ decision: { notice_forbidden, notice_delay_days } }: OutcomeDetailsProps) {
  if (notice_delay_days) return <p class="small">{strings.notifiedAfter(notice_delay_days)}</p>;
  return <p class="small">{notice_forbidden ? strings.notNotified : strings.notified}</p>;
}

const utcDate = (at?: number) => (at ? new Date(at).toJSON()?.slice(0, 10) : '…');

export const describeScope = ({ conversation_ids: ids, from, until }: HoldScope = {}) =>
  joinLabels(
    ids?.length ? strings.chats(ids.join(', ')) : strings.allChats,
    from || until ? `${utcDate(from)} – ${utcDate(until && until - 1)}` : strings.allDates,
  );
