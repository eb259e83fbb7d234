import { expect, test } from 'vitest';
import { maxWholeRows, placeRows } from './row-layout.ts';

const heightsOf = (count: number) => Array.from({ length: count }, (_, i) => 50 + (i % 3) * 10);
const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);

test.each([200, 2000, 50_000])('a list of %i rows draws few of them, each in its own place', (count) => {
  const heights = heightsOf(count);
  const rows = placeRows(heights, { top: 6000, bottom: 6800 }, [30]);
  expect(rows.length).toBeLessThan(35);
  const visible = Array.from({ length: 14 }, (_, i) => 100 + i);
  expect(rows.map((row) => row.index)).toEqual(expect.arrayContaining([0, 30, ...visible, count - 1]));
  let top = 0;
  for (const { index, gap } of rows) {
    top += gap;
    expect(top).toBe(sum(heights.slice(0, index)));
    top += heights[index]!;
  }
});

test('a short list is drawn whole', () => {
  expect(placeRows(heightsOf(maxWholeRows), { top: 0, bottom: 100 }, [])).toHaveLength(maxWholeRows);
});
