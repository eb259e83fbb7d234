import { expect, test } from 'vitest';
import { parseTimes } from './times.ts';

const on = (day: number, hour: number, minute = 0) => new Date(2027, 2, day, hour, minute).getTime();
const written = on(3, 12); // A Wednesday.

test.each([
  ['Dinner on Friday at 7pm?', [on(5, 19)]],
  ['The rent is due tomorrow', [on(4, 9)]],
  ['Встречаемся завтра в 18:30 у причала', [on(4, 18, 30)]],
  ['Давай в субботу', [on(6, 9)]],
  ['明天下午3点在码头见', [on(4, 15)]],
  ['It was yesterday, and now I have 3 boats: https://example.com/2027-03-20', []],
  ['', []],
])('the times of "%s"', async (text, want) => {
  expect((await parseTimes(text, written, written)).map(({ at }) => at)).toEqual(want);
});

test('tomorrow counts from when it was written, and what has passed is not offered', async () => {
  expect((await parseTimes('tomorrow at 18:00', written, on(4, 10))).map(({ at }) => at)).toEqual([on(4, 18)]);
  expect(await parseTimes('tomorrow at 18:00', written, on(4, 19))).toEqual([]);
});
