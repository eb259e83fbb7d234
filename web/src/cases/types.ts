// Types for the features that open or extend the case screens.

import type { Case, CaseDecision, CaseEntry, SendReportRequest } from '@kith/sdk/types';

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

/** ReportTarget identifies the reported item. See SendReportRequest. */
export type ReportTarget = Pick<
  SendReportRequest,
  'conversation_id' | 'seq' | 'item_id' | 'user_id' | 'link' | 'room_message'
>;

export interface ReportOptions {
  /** The user whom the reporter can also block. The default is the target's `user_id`. */
  author?: string;
  /** Whether a tribe's moderators receive the report. */
  inTribe?: boolean;
  /** Whether the reporter can include earlier messages. */
  hasEarlier?: boolean;
  /** For a message request, blocking and including earlier messages are on by default. */
  isRequest?: boolean;
}

export type ReportSender = (
  fields: Pick<SendReportRequest, 'request_id' | 'reason' | 'text' | 'include_earlier' | 'attachments'>,
) => Promise<unknown>;
