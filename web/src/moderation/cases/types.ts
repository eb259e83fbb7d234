// Types for the features that open or extend the case screens.

import type { Case, CaseDecision, CaseEntry, SendReportRequest, StaffMemberRole } from '@kith/sdk/types';
import type { ComponentType } from 'preact';
import type { IconName } from '../../ui/icons.tsx';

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

export type ReportSender = (
  fields: Pick<SendReportRequest, 'request_id' | 'reason' | 'text' | 'include_earlier' | 'attachments'>,
) => Promise<unknown>;

/** A Section is a page of the staff area. */
export interface Section {
  icon: IconName;
  /** Any one of these roles shows the section. */
  roles: StaffMemberRole[];
  title: () => string;
  Page: ComponentType;
}
