import { expect, test } from 'vitest';
import type { Log, Row } from '@kith/sdk/log';
import { applyViewport, firstUnread, type ReadState } from './read-state.ts';

const logOf = (first: number, last: number, more: Partial<Log> = {}): Log => ({
  rows: Array.from(
    { length: last - first + 1 },
    (_, i) => ({ type: 'MessageSent', seq: first + i, by: 'bob', body: {} }) as Row,
  ),
  before: first > 1,
  after: false,
  ...more,
});

test('the first unread message is the one that the log has, or the least that it can be', () => {
  expect(firstUnread(logOf(1, 9), { read: 9 }, 'ann', 0)).toBe(Infinity);
  expect(firstUnread(logOf(1, 9), { read: 4, unread: 5 }, 'ann', 0)).toBe(5);
  expect(firstUnread(logOf(1, 9), { read: 4, unread: 5 }, 'ann', 7)).toBe(8);
  expect(firstUnread(logOf(1, 9), { read: 4, unread: 5 }, 'ann', 9)).toBe(Infinity);
  expect(firstUnread(logOf(7, 9), { read: 4, unread: 3 }, 'ann', 0)).toBe(7); // Events 5 and 6 were not messages.
  expect(firstUnread(logOf(7, 9), { read: 4, unread: 5 }, 'ann', 0)).toBe(5);
  // The three unread messages may be anywhere after the read marker.
  expect(firstUnread(logOf(7, 9, { after: true }), { read: 4, unread: 3 }, 'ann', 0)).toBe(5);
  expect(firstUnread(logOf(1, 3, { after: true }), { read: 4, unread: 3 }, 'ann', 0)).toBe(5);
});

test('deleted messages do not stand in for unread ones that the log lacks', () => {
  const log = logOf(7, 9);
  const rows = log.rows.map((row) => (row.seq < 9 ? ({ ...row, body: { revoked: true } } as Row) : row));
  expect(firstUnread({ ...log, rows }, { read: 4, unread: 3 }, 'ann', 0)).toBe(5);
});

interface Step {
  first: number;
  looks?: boolean;
  scrolled?: number;
  answer?: boolean;
  newest?: number;
}

/** through returns the read state of an unread chat after some steps, each of which shows ten messages. */
const through = (is: ReadState['is'], ...steps: Step[]) =>
  steps.reduce<ReadState>(
    (reader, { first, looks = true, scrolled = 0, answer = false, newest = 100 }) => {
      const last = first && first + 9;
      return applyViewport(
        reader,
        { first, last, answer, atEnd: !first || last === newest, scrolled },
        looks,
        reader.passed < newest ? reader.passed + 1 : Infinity,
        newest,
      );
    },
    { passed: 0, is },
  );

test('who scrolls on passes messages, however fast, and also in a window that is behind others', () => {
  expect(through('ahead', { first: 1 }, { first: 50, scrolled: 9 })).toEqual({ passed: 59, is: 'reading' });
  expect(through('ahead', { first: 1 }, { first: 50, scrolled: 9, looks: false }, { first: 50 })).toEqual({
    passed: 59,
    is: 'reading',
  });
});

test('who watches the end passes a flood, but not one that comes while they are away or the chat is hidden', () => {
  const watching = { first: 1, newest: 10 };
  expect(through('ahead', watching, { first: 91 })).toEqual({ passed: 100, is: 'following' });
  expect(through('ahead', { first: 0, newest: 0 }, { first: 91 })).toEqual({ passed: 100, is: 'following' });
  expect(through('ahead', watching, { first: 91, looks: false }, { first: 91 })).toEqual({ passed: 10, is: 'ahead' });
  expect(through('ahead', watching, { first: 0 }, { first: 91 })).toEqual({ passed: 10, is: 'ahead' });
});

test('a screen that lands at the end by itself passes nothing, also if it was empty in between', () => {
  expect(through('ahead', { first: 1 }, { first: 91 })).toEqual({ passed: 10, is: 'ahead' });
  expect(through('ahead', { first: 1 }, { first: 0 }, { first: 0 }, { first: 91 }, { first: 91 })).toEqual({
    passed: 10,
    is: 'ahead',
  });
  expect(through('ahead', { first: 80 }, { first: 91, scrolled: 9 })).toEqual({ passed: 0, is: 'ahead' });
});

test('who scrolls on a screen that is ahead has chosen their place', () => {
  expect(
    through('ahead', { first: 91, looks: false }, { first: 50, scrolled: -9, looks: false }, { first: 50 }),
  ).toEqual({ passed: 0, is: 'visiting' });
});

test('who reads an answer that fills the screen stays there, and what comes above it stays unread', () => {
  expect(
    through('ahead', { first: 1, newest: 10 }, { first: 0, newest: 11, answer: true }, { first: 12, newest: 21 }),
  ).toEqual({ passed: 10, is: 'visiting' });
});

test('a link passes nothing, until the person has scrolled back to what is unread', () => {
  expect(through('visiting', { first: 50 }, { first: 60, scrolled: 9 })).toEqual({ passed: 0, is: 'visiting' });
  expect(through('visiting', { first: 91 })).toEqual({ passed: 0, is: 'visiting' });
  expect(through('visiting', { first: 50 }, { first: 91, scrolled: 9 })).toEqual({ passed: 0, is: 'visiting' });
  expect(through('visiting', { first: 50 }, { first: 1 })).toEqual({ passed: 10, is: 'reading' });
  expect(through('visiting', { first: 1, looks: false })).toEqual({ passed: 0, is: 'visiting' });
});
