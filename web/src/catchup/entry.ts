// The ways to what was missed and to reminders. Only this file of the folder is in the first load.

import { userResource } from '../store/resource.ts';

/** reminderDue says that the time of a reminder has come. The device keeps no more than that. */
export const reminderDue = userResource({
  key: 'due',
  first: false,
  events: ['ReminderDue', 'RemindersChanged'],
  ask: async (call) => Boolean((await call('Reminders.List', {})).reminders?.some((r) => r.due)),
  after: (there) => there,
});

/** openMissed shows what matters in a conversation after a seq; by default, in what is unread. */
export const openMissed = async (conversation: number, after?: number) =>
  (await import('./missed.tsx')).showMissed(conversation, after);

/** openRemind asks when to bring back a message, which was written at some time. */
export const openRemind = async (conversation: number, seq: number, text = '', at = 0) =>
  (await import('./remind.tsx')).showReminderSheet(conversation, seq, text, at);
