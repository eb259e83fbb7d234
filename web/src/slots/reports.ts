// The slot for reporting a user or content.

import type { Dialog } from '../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import type { SendReportRequest } from '@kith/sdk/types';
import { Slot } from '../slot.ts';

/** Opens the report sheet. */
export const reportSheets = new Slot<[target: ReportTarget, options?: ReportOptions], Promise<void>>();

export const report = (target: ReportTarget, options?: ReportOptions): void => void reportSheets.first(target, options);

/** reportMessage opens the report sheet for a message in a chat. */
export const reportMessage = ({ conversation_id, info, side }: Dialog, { seq, by }: Message) =>
  report(
    { conversation_id, seq },
    { author: by, inTribe: Boolean(info?.parent_id), hasEarlier: true, isRequest: side === 'ASKED' },
  );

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
