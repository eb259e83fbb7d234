// Entry points for catch-up and reminders.

import { withStrings } from '../../i18n/strings.ts';
import { userResource } from '../../store/resource.ts';

/** Whether any reminder is due. The reminders themselves are not stored on the device. */
export const reminderDue = userResource({
  key: 'due',
  initial: false,
  events: ['ReminderDue', 'RemindersChanged'],
  fetcher: async (call) => Boolean((await call('Reminders.List', {})).reminders?.some((r) => r.due)),
  apply: (existing) => existing,
});

/** openMissed shows highlights of the messages after seq `after`, or of the unread messages by default. */
export const openMissed = async (conversation: number, after?: number) =>
  (await withStrings(import('./missed.tsx'))).showMissed(conversation, after);

/**
 * openRemind opens the reminder sheet for a message. `at` is its send time, used to resolve relative dates
 * in `text`.
 */
export const openRemind = async (conversation: number, seq: number, text = '', at = 0) =>
  (await withStrings(import('./remind.tsx'))).showReminderSheet(conversation, seq, text, at);
