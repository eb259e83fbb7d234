// Pure functions that decide which messages count as read. The read marker is a single seq, so it may
// advance only past messages that the user has seen or deliberately skipped.

import type { DialogState } from '@kith/sdk/types';
import { canBeUnread } from '../../store/dialog.ts';
import { beginsAfter, messagesOf, type Log } from '@kith/sdk/log';

export interface ReadState {
  /** The user has seen or deliberately skipped every message up to this seq. */
  passed: number;
  is:
    | 'reading' // No unread messages are above the viewport.
    | 'following' // The user is at the bottom, watching new messages arrive.
    | 'visiting' // The user jumped or scrolled here, possibly past unread messages.
    | 'ahead'; // The viewport moved past unread messages without user action.
}

/** Viewport describes the visible part of the message list. */
export interface Viewport {
  first: number; // first and last are the seqs of the visible range, or 0 if it is empty.
  last: number;
  answer: boolean; // A streaming assistant answer, which has no seq yet, is visible.
  atEnd: boolean;
  scrolled: number; // Latest scroll distance in px. Negative means up.
}

/**
 * firstUnread returns the seq of the first unread message after `passed`, or Infinity if there is none. If
 * that message might not be loaded, it returns a lower bound.
 */
export function firstUnread(log: Log, { read = 0, unread }: DialogState, me: string, passed: number): number {
  if (!unread) return Infinity;
  const from = Math.max(read, passed) + 1;
  const rows = messagesOf(log).filter((m) => m.seq >= from && m.by !== me && canBeUnread(m.body));
  return beginsAfter(log, from) && (log.after || rows.length < unread)
    ? from
    : (rows[0]?.seq ?? (log.after ? from : Infinity));
}

/**
 * applyViewport returns the next read state for a viewport. `looks` is true if the user is viewing the
 * chat, `unread` is the result of firstUnread, and `newest` is the last seq in the log.
 */
export function applyViewport(
  { passed, is }: ReadState,
  { first, last, answer, atEnd, scrolled }: Viewport,
  looks: boolean,
  unread: number,
  newest: number,
): ReadState {
  const watches = is === 'following' && looks && last > 0;
  const scrollsOn = is === 'reading' && scrolled > 0;
  const skips = !watches && !scrollsOn && unread < (first || Infinity);
  if (is === 'visiting' && (skips || !looks)) return { passed, is }; // While `looks` is false, `unread` may be stale.
  if (skips) return { passed, is: answer || (scrolled && !atEnd) ? 'visiting' : 'ahead' };
  return {
    passed: Math.max(passed, looks || scrollsOn ? last : 0),
    is: looks && atEnd && (watches || last === newest) ? 'following' : 'reading',
  };
}
