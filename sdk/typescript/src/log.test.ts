import { describe, expect, test } from 'vitest';
import type { Event } from './types.ts';
import {
  applyEvent,
  empty,
  expired,
  find,
  firstSeq,
  isMissing,
  mergeLatest,
  appendPage,
  prependPage,
  without,
  type Log,
  type Message,
} from './log.ts';

const said = (seq: number, text = `${seq}`, more: object = {}) =>
  ({ type: 'MessageSent', seq, at: seq * 1000, by: 'ann', body: { content: { text: { text } }, ...more } }) as Message;
const page = (from: number, to: number, more = {}) => ({
  events: Array.from({ length: to - from + 1 }, (_, i) => said(from + i)),
  ...more,
});
const seqs = (log: Log) => log.rows.map((r) => r.seq);
const words = (log: Log, seq: number) => find(log, seq)?.body.content?.text?.text;

describe('what happens changes the log', () => {
  const log = mergeLatest(empty, page(5, 7, { more_before: true }));

  test('a message is at its place, once, however often and in whatever order it comes', () => {
    const next = [said(9), said(8), said(9), said(7)].reduce(applyEvent, log);
    expect(seqs(next)).toEqual([5, 6, 7, 8, 9]);
  });

  test('a late reply puts no message before the part that is here', () => {
    expect([2, 6, 8].map((seq) => isMissing(log, seq))).toEqual([false, false, true]);
    expect([isMissing({ ...log, before: false }, 2), isMissing(empty, 2)]).toEqual([true, true]);
  });

  test('an edit changes the message and whoever quotes it, also when it comes late', () => {
    const quoting = applyEvent(log, said(8, 'yes', { reply_to: 6, replied: { content: { text: { text: '6' } } } }));
    const edited = applyEvent(quoting, {
      type: 'MessageEdited',
      seq: 20,
      at: 1,
      body: { seq: 6, message: { content: { text: { text: 'six' } }, edited_at: 1 } },
    });
    expect(words(edited, 6)).toBe('six');
    expect(find(edited, 8)?.body.replied?.content?.text?.text).toBe('six');
    expect(words(edited, 8)).toBe('yes');
  });

  test('a message that has expired or was deleted here is not quoted any more', () => {
    const quoting = applyEvent(log, said(8, 'yes', { reply_to: 6, replied: said(6).body, replied_by: 'ann' }));
    const later = applyEvent(quoting, { type: 'MessagesExpired', seq: 20, at: 1, body: { from: 6, through: 6 } });
    expect(find(later, 8)).toEqual(said(8, 'yes', { reply_to: 6 }));
    expect(without(quoting, [6])).toEqual(later);
  });

  test('an edit keeps what the message answers', () => {
    const edited = applyEvent(applyEvent(log, said(8, 'yes', { reply_to: 6, replied_by: 'ann' })), {
      type: 'MessageEdited',
      seq: 20,
      at: 1,
      body: { seq: 8, message: { content: { text: { text: 'no' } } } },
    });
    expect(find(edited, 8)?.body).toMatchObject({ reply_to: 6, replied_by: 'ann', content: { text: { text: 'no' } } });
  });

  test('nothing is left of what was deleted for everybody, quotes included', () => {
    const quoting = applyEvent(
      log,
      said(8, 'yes', { reply_to: 6, replied: { content: { text: { text: 'secret' } } } }),
    );
    const gone = applyEvent(applyEvent(quoting, said(6, 'secret')), {
      type: 'MessageRevoked',
      seq: 21,
      at: 1,
      body: { seq: 6 },
    });
    expect(JSON.stringify(gone)).not.toContain('secret');
    expect(find(gone, 6)?.body.revoked).toBe(true);
  });

  test('messages whose time is over are gone', () => {
    expect(seqs(applyEvent(log, { type: 'MessagesExpired', seq: 22, at: 1, body: { from: 1, through: 6 } }))).toEqual([
      7,
    ]);
  });

  test('by the clock a message expires also where it is only quoted, at the latest as if it were as old as its answer', () => {
    const rows = [
      said(5, 'soon', { auto_delete_seconds: 1 }),
      said(8, 'yes', { reply_to: 2, replied: said(2, 'old', { auto_delete_seconds: 9 }).body }),
    ];
    expect([5999, 6000, 17_000].map((now) => expired(rows, now))).toEqual([[], [5], [5, 2]]);
  });

  test('what has nothing to do with messages changes nothing', () => {
    const joined: Event = { type: 'MemberJoined', seq: 8, at: 1, body: { user_id: 'bob' } };
    expect(applyEvent(log, joined)).toBe(log);
  });

  test('a part from long ago gets no new messages', () => {
    const part = { ...log, after: true };
    expect(applyEvent(part, said(30))).toBe(part);
  });
});

describe('pages', () => {
  test('older ones come before, newer ones after', () => {
    const middle = mergeLatest(empty, page(5, 7, { more_before: true }));
    const whole = appendPage({ ...prependPage(middle, page(2, 4)), after: true }, page(8, 9));
    expect(seqs(whole)).toEqual([2, 3, 4, 5, 6, 7, 8, 9]);
    expect([whole.before, whole.after]).toEqual([false, false]);
  });

  test('a Hole is where older messages end', () => {
    const log = mergeLatest(empty, {
      events: [{ type: 'Hole', seq: 9, body: { from: 4, through: 9 } }, said(10)],
      more_before: true,
    });
    expect(firstSeq(log)).toBe(4);
  });

  test('the newest page goes on from what is there, if they touch', () => {
    const old = mergeLatest(empty, page(1, 6));
    expect(seqs(mergeLatest(old, page(5, 9, { more_before: true })))).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  test('if they do not touch, only the newest page is left: a log has no gaps', () => {
    const old = mergeLatest(empty, page(1, 3));
    const log = mergeLatest(old, page(7, 9, { more_before: true }));
    expect([seqs(log), log.before]).toEqual([[7, 8, 9], true]);
  });

  test('what came while the page was on its way stays', () => {
    expect(seqs(mergeLatest(applyEvent(empty, said(10)), page(7, 9, { more_before: true })))).toEqual([7, 8, 9, 10]);
  });
});
