import { expect, test } from 'vitest';
import type { Log, Row } from '@kith/sdk/log';
import { between, messagesInWindow, maxMessagesFor, screens, slideWindow } from './window.ts';

const log: Log = {
  rows: Array.from({ length: 1000 }, (_, i) => ({ type: 'MessageSent', seq: 2 * i + 1, body: {} }) as Row),
  before: false,
  after: false,
};

test('a window reaches up to now only with the last message of the newest part', () => {
  expect(between(log, -5, 3)).toEqual({ from: 1, to: 7 });
  expect(between(log, 998, 1005)).toEqual({ from: 1997, to: Infinity });
  expect(between({ ...log, after: true }, 998, 1005)).toEqual({ from: 1997, to: 1999 });
});

test('on a screen of any height, a window comes to rest around what is in sight', () => {
  for (const screenful of [5, 17, 48, 110]) {
    for (let top = 0; top + screenful <= 1000; top += 37) {
      // top is the index of the first visible message.
      let shown = messagesInWindow(log, between(log, top, top + screenful - 1));
      for (let moves = 0; ; moves++) {
        const above = top - log.rows.indexOf(shown[0]!);
        const below = shown.length - above - screenful;
        expect(Math.min(above, below)).toBeGreaterThanOrEqual(0);
        expect(shown.length).toBeLessThanOrEqual(maxMessagesFor(screenful));
        expect(moves).toBeLessThan(20);
        const more = (way: 'before' | 'after', left: number) =>
          left < screens * screenful ? slideWindow(log, shown, way, maxMessagesFor(screenful)) : undefined;
        const next = more('before', above) ?? more('after', below);
        if (!next) break;
        shown = messagesInWindow(log, next);
      }
    }
  }
});
