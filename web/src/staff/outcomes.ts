// The decision form of each outcome. The server decides which outcomes a case offers.

import type { ComponentType } from 'preact';
import { notifyForm } from '../service/incidents.tsx';
import type { Case, CaseDecision, CaseDecisionOutcome } from '../api/types.gen.ts';
import { sanctionForm } from '../sanctions/decision.tsx';
import type { OutcomeDetailsProps, OutcomeFieldsProps } from '../cases/types.ts';

interface OutcomeForm {
  /** The keyboard shortcut. Navigation and other actions use j, k, m, n, p, q, v, w, y and z. */
  key: string;
  destructive?: boolean;
  initial?: (c: Case) => CaseDecision;
  /** Edits the decision's fields other than the statement. */
  Fields?: ComponentType<OutcomeFieldsProps>;
  /** Shows those fields in the history, and to the approver. */
  Details?: ComponentType<OutcomeDetailsProps>;
}

export const outcomes: Partial<Record<CaseDecisionOutcome, OutcomeForm>> = {
  DISMISS: { key: 'd' },
  REMOVE: { key: 'r', destructive: true },
  SANCTION: { key: 's', destructive: true, ...sanctionForm },
  UPHOLD: { key: 'u' },
  LIFT: { key: 'l' },

  CORRECT_AGE: { key: 'g' },

  ANSWER: { key: 'a' },
  REFUSE: { key: 'f' },
  EXPORT: { key: 'x' },
  CORRECT: { key: 'c' },
  ERASE: { key: 'e', destructive: true },
  RESTRICT: { key: 't' },
  HOLD: { key: 'h' },
  DISCLOSE: { key: 'i', destructive: true },

  NOTIFY: { key: 'b', ...notifyForm },
};
