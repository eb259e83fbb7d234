// Lazy-loads the sheets for cases.

import type { Dialog } from '../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import type { SendReportRequest } from '@kith/sdk/types';

/** report opens the report sheet. */
export const report = (target: ReportTarget, options?: ReportOptions) =>
  void import('../moderation/cases/report.tsx').then((m) => m.showReport(target, options));

/** reportMessage opens the report sheet for a message in a chat. */
export const reportMessage = ({ conversation_id, info, side }: Dialog, { seq, by }: Message) =>
  report(
    { conversation_id, seq },
    { author: by, inTribe: Boolean(info?.parent_id), hasEarlier: true, isRequest: side === 'ASKED' },
  );

/** openOwnCase shows one of the user's reports or requests. Without an ID, it starts a support chat. */
export const openOwnCase = (id?: number) =>
  void import('../moderation/help/own-case.tsx').then((m) => m.showOwnCase(id));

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
