// What counts as read. The marker is one number, so it may not move past a message that the person
// has neither seen nor chosen to pass, however the screen has got there. These functions change nothing.

import type { DialogState } from '../api/types.gen.ts';
import { beginsAfter, messagesOf, type Log } from '../store/log.ts';

export interface ReadState {
  /** The person has seen all messages up to this seq, or has chosen to pass them. */
  passed: number;
  is:
    | 'reading' // Nothing unread is above the screen.
    | 'following' // They watch new messages come, however fast.
    | 'visiting' // They have chosen this place, by a link or by scrolling, and it may be past unread messages.
    | 'ahead'; // The screen is past unread messages, and they have not chosen that.
}

/** Viewport is what is on the screen. */
export interface Viewport {
  first: number; // The seqs of the first and of the last message; 0 without any.
  last: number;
  answer: boolean; // An answer that still grows is in sight. It has no seq yet.
  atEnd: boolean;
  scrolled: number; // How far the person has just scrolled down, in px; negative: up.
}

/** firstUnread is the seq of the first unread message that the person has not passed. If the log may lack it, it is the least that it can be. */
export function firstUnread(log: Log, { read = 0, unread }: DialogState, me: string, passed: number): number {
  if (!unread) return Infinity;
  const from = Math.max(read, passed) + 1;
  const rows = messagesOf(log).filter((m) => m.seq >= from && m.by !== me && !m.body.revoked);
  return beginsAfter(log, from) && (log.after || rows.length < unread)
    ? from
    : (rows[0]?.seq ?? (log.after ? from : Infinity));
}

/** applyViewport is what a reader is after a sight. unread is their firstUnread, and newest the seq of the last message in the log. */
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
  if (is === 'visiting' && (skips || !looks)) return { passed, is }; // Until they look, the device may not know what is unread.
  if (skips) return { passed, is: answer || (scrolled && !atEnd) ? 'visiting' : 'ahead' };
  return {
    passed: Math.max(passed, looks || scrollsOn ? last : 0),
    is: looks && atEnd && (watches || last === newest) ? 'following' : 'reading',
  };
}
