// A window is the part of a log that is on the page. These functions change nothing.

import { messagesOf, type Log, type Message } from '../store/log.ts';

export interface Window {
  from: number;
  to: number;
} // seqs; Infinity: up to now

/** A window moves by this many messages when less than so many screens are left. */
export const step = 60;
export const screens = 2;

/** maxMessagesFor is how many messages the page holds if a screen has room for so many. With fewer, a tall screen would want more at both ends for ever. */
export const maxMessagesFor = (screenful: number) => Math.max(240, step + (2 * screens + 3) * screenful);

export const messagesInWindow = (log: Log, { from, to }: Window) =>
  messagesOf(log).filter((m) => m.seq >= from && m.seq <= to);

/** lastOf is the window with so many of the newest messages. */
export const lastOf = (rows: Message[], count: number): Window => ({ from: rows.at(-count)?.seq ?? 0, to: Infinity });

/** between is the window from one message of a log to another, by their indexes. */
export function between(log: Log, first: number, last: number): Window {
  const rows = messagesOf(log);
  return {
    from: rows[Math.max(0, first)]?.seq ?? 0,
    to: last >= rows.length - 1 && !log.after ? Infinity : ((rows[last] ?? rows.at(-1))?.seq ?? 0),
  };
}

/** slideWindow is the window with more on one side of the rows that are shown, and nothing if the log has no more there. */
export function slideWindow(log: Log, shown: Message[], way: 'before' | 'after', most: number): Window | undefined {
  const rows = messagesOf(log);
  const [first, last] = [rows.indexOf(shown[0]!), rows.indexOf(shown.at(-1)!)];
  if (way === 'before' && first > 0)
    return between(log, first - step, Math.min(last, Math.max(0, first - step) + most - 1));
  if (way === 'after' && last < rows.length - 1)
    return between(log, Math.max(first, last + step - most + 1), last + step);
}
