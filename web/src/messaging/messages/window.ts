// Pure functions for the window, which is the range of messages rendered in the DOM.

import { messagesOf, type Log, type Message } from '@kith/sdk/log';

/** Window is an inclusive range of seqs. `to` is Infinity when it includes new messages. */
export interface Window {
  from: number;
  to: number;
}

/** The window slides by `step` messages when fewer than `screens` screen heights of content remain. */
export const step = 60;
export const screens = 2;

/**
 * maxMessagesFor returns the maximum window size, given how many messages fit on the screen. A smaller
 * window would slide back and forth endlessly on a tall screen.
 */
export const maxMessagesFor = (screenful: number) => Math.max(240, step + (2 * screens + 3) * screenful);

export const messagesInWindow = (log: Log, { from, to }: Window) =>
  messagesOf(log).filter((m) => m.seq >= from && m.seq <= to);

/** lastOf returns a window over the latest `count` messages. */
export const lastOf = (rows: Message[], count: number): Window => ({ from: rows.at(-count)?.seq ?? 0, to: Infinity });

/** between returns the window between two message indexes in a log. */
export function between(log: Log, first: number, last: number): Window {
  const rows = messagesOf(log);
  return {
    from: rows[Math.max(0, first)]?.seq ?? 0,
    to: last >= rows.length - 1 && !log.after ? Infinity : ((rows[last] ?? rows.at(-1))?.seq ?? 0),
  };
}

/**
 * slideWindow extends the window by one step, trimming the other end to stay within `max`. It returns
 * undefined if no more messages are loaded in that direction.
 */
export function slideWindow(log: Log, shown: Message[], way: 'before' | 'after', max: number): Window | undefined {
  const rows = messagesOf(log);
  const [first, last] = [rows.indexOf(shown[0]!), rows.indexOf(shown.at(-1)!)];
  if (way === 'before' && first > 0)
    return between(log, first - step, Math.min(last, Math.max(0, first - step) + max - 1));
  if (way === 'after' && last < rows.length - 1)
    return between(log, Math.max(first, last + step - max + 1), last + step);
}
