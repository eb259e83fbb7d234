// The decision form for the outcome SANCTION.

import type { Case, CaseDecision, CaseReason, SanctionKind } from '@kith/sdk/types';
import { joinLabels, label } from '../cases/labels.ts';
import { strings as common } from '../cases/strings.ts';
import type { OutcomeDetailsProps, OutcomeFieldsProps } from '../cases/types.ts';
import { formatUnit } from '../../i18n/index.ts';
import { Select, Switch } from '../../ui/rows.tsx';
import { strings } from './strings.ts';

const durationHours = [1, 3, 7, 30, 365, 0].map((days) => days * 24);

/** defaultHours is a week, except for a delisting, which has no duration. */
const defaultHours = (kind?: SanctionKind) => (kind === 'DELISTED' ? 0 : 7 * 24);

function formatHours(hours = 0) {
  if (!hours) return strings.indefinite;
  const [count, unit] = hours % 24 ? [hours, 'hour'] : [hours / 24, 'day'];
  return formatUnit(count, unit);
}

function kindsFor(c: Case): SanctionKind[] {
  const kinds: SanctionKind[] = c.about && !c.about_erased ? ['LIMITED', 'SUSPENDED'] : [];
  return ['GROUP', 'CHANNEL', 'TRIBE', 'PAGE'].includes(c.subject?.type ?? '') ? ['DELISTED', ...kinds] : kinds;
}

const isRemovable = (c: Case) => Boolean(c.subject?.seq) && c.outcome !== 'REMOVE';

function initial(c: Case): CaseDecision {
  const [sanction] = kindsFor(c);
  return { sanction, duration_hours: defaultHours(sanction), rule: c.reason, remove_content: isRemovable(c) };
}

const Fields = ({ case: c, decision: d, set }: OutcomeFieldsProps) => (
  <ul class="rows">
    <Select
      name={strings.action}
      now={d.sanction!}
      among={kindsFor(c).map((kind) => [kind, label(strings.actions, kind)] as const)}
      set={(sanction) => set({ sanction, duration_hours: defaultHours(sanction) })}
    />
    {d.sanction !== 'DELISTED' && (
      <Select
        name={strings.duration}
        now={d.duration_hours ?? 0}
        among={durationHours.map((hours) => [hours, formatHours(hours)] as const)}
        set={(duration_hours) => set({ duration_hours })}
      />
    )}
    <Select
      name={strings.rule}
      now={d.rule!}
      among={Object.entries(common.reasons) as [CaseReason, string][]}
      set={(rule) => set({ rule })}
    />
    {isRemovable(c) && (
      <Switch
        name={strings.removeContent}
        on={Boolean(d.remove_content)}
        set={(remove_content) => set({ remove_content })}
      />
    )}
  </ul>
);

const Details = ({ decision: d }: OutcomeDetailsProps) => (
  <p class="small soft">
    {joinLabels(
      label(strings.kinds, d.sanction),
      formatHours(d.duration_hours),
      label(common.reasons, d.rule),
      d.remove_content && strings.kinds.REMOVED,
    )}
  </p>
);

export const sanctionForm = { initial, Fields, Details };
