import { expect, test } from 'vitest';
import type { SyncEvent } from '../../store/sync.ts';
import { splitHighlights, removes } from './hits.ts';
import { boundsOf, periods } from './periods.ts';

test('the words that were found are every second piece, and the first is near the beginning', () => {
  expect(splitHighlights({ excerpt: '🙂 a kayak', words: [{ offset: 5, length: 5 }] })).toEqual(['🙂 a ', 'kayak', '']);
  expect(splitHighlights({ excerpt: 'kayak', words: [{ length: 5 }, { offset: 2, length: 2 }] })).toEqual([
    '',
    'kayak',
    '',
  ]);
  expect(splitHighlights({ excerpt: 'no words' })).toEqual(['no words']);
  const excerpt = 'The forecast says wind from the west until noon, so bring a kayak';
  expect(splitHighlights({ excerpt, words: [{ offset: 60, length: 5 }] })[0]).toBe(
    '…\u2060west until noon, so bring a ',
  );
});

test('an event removes only the messages that it names', () => {
  const hit = { conversation_id: 7, seq: 3 };
  const gone = (type: string, body: object, conversation?: number) =>
    removes({ type, body, conversation } as SyncEvent, hit);
  expect([
    gone('MessageRevoked', { seq: 3 }, 7),
    gone('MessagesExpired', { through: 3 }, 7),
    gone('MessagesHidden', { conversation_id: 7, seqs: [3] }),
  ]).toEqual([true, true, true]);
  expect([
    gone('MessageRevoked', { seq: 3 }, 8),
    gone('MessagesExpired', { from: 4, through: 9 }, 7),
    gone('DialogLeft', { conversation_id: 8 }),
  ]).toEqual([false, false, false]);
});

test('the years leave no gap', () => {
  const now = Date.now();
  const years = periods(now)
    .slice(2)
    .map((period) => boundsOf(period, now));
  expect(years.slice(1).map((y) => y.before)).toEqual(years.slice(0, -1).map((y) => y.since));
});
