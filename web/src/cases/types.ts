// The props of the components that other features add to the case screens.

import type { Case, CaseDecision, CaseEntry } from '../api/types.gen.ts';

export interface CasePanelProps {
  case: Case;
  entries: readonly CaseEntry[];
  reload: () => Promise<void>;
}

export interface OutcomeFieldsProps {
  case: Case;
  decision: CaseDecision;
  /** Merges fields into the decision. */
  set: (patch: CaseDecision) => void;
}

export interface OutcomeDetailsProps {
  decision: CaseDecision;
}
