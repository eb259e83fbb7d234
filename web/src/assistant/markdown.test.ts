import { expect, test } from 'vitest';
import { parseBlocks, citationsIn, maxParts, maxSpans, parseSpans } from './markdown.ts';

test('a text has paragraphs, headings, lists and code', () => {
  expect(parseBlocks(' ## Plan\n one\ntwo\n\n- a\n  more\n* b\n3. c\n```js\n- x\n\ny\n```\nend')).toEqual([
    { type: 'heading', text: 'Plan' },
    { type: 'paragraph', text: 'one\ntwo' },
    { type: 'list', items: ['a\nmore', 'b'] },
    { type: 'list', start: 3, items: ['c'] },
    { type: 'code', text: '- x\n\ny' },
    { type: 'paragraph', text: 'end' },
  ]);
});

test('a table begins with the line under its head, and has no more columns than that', () => {
  expect(
    parseBlocks('Tides:\n| When | Height |\n|:--|--:|\n| 07:30 | **1.2** [1] |\n| a \\| b | c | d |\nend'),
  ).toEqual([
    { type: 'paragraph', text: 'Tides:' },
    {
      type: 'table',
      rows: [
        ['When', 'Height'],
        ['07:30', '**1.2** [1]'],
        ['a | b', 'c | d'],
      ],
    },
    { type: 'paragraph', text: 'end' },
  ]);
  expect(citationsIn(parseBlocks('|a|\n|-|\n|b [4]|'))).toEqual([4]);
  expect(parseBlocks('| a | b |\n| c | d |')).toEqual([{ type: 'paragraph', text: '| a | b |\n| c | d |' }]);
  for (const flood of [`|a|\n|-|\n${'|a|\n'.repeat(40_000)}`, `${'|a'.repeat(30_000)}|\n${'|-'.repeat(30_000)}|`]) {
    expect(parseBlocks(flood).flatMap((b) => (b.type === 'table' ? b.rows.flat() : [])).length).toBeLessThanOrEqual(
      maxParts,
    );
  }
});

test('a mark that is not closed is text, and so is a product', () => {
  for (const text of ['**so far', 'a `b', '2*3*4', '[1', '<img src=x>'])
    expect(parseSpans(text)).toEqual([{ type: 'text', text }]);
});

test('a link or a picture shows its whole address', () => {
  expect(parseSpans('[your bank](https://evil.example/?q=1)![](https://evil.example/a.png)')).toEqual([
    { type: 'text', text: 'your bank (https://evil.example/?q=1)' },
    { type: 'text', text: 'https://evil.example/a.png' },
  ]);
  expect(parseBlocks('https://\u202eelpmaxe.live')).toEqual([{ type: 'paragraph', text: 'https://elpmaxe.live' }]);
});

test('an address has no characters that cannot be seen, but an emoji keeps them', () => {
  expect(parseBlocks('👩‍🚀 https://evil.example/\u{e0034}\u{e0037}\u200b\ufe01a')).toEqual([
    { type: 'paragraph', text: '👩‍🚀 https://evil.example/a' },
  ]);
});

test('sources are cited in words, not in code', () => {
  expect(citationsIn(parseBlocks('a [3] **b [1, 3]** `c[7]`\n- d [2]\n```\ne[8]\n```'))).toEqual([3, 1, 2]);
});

test('a flood of marks makes a limited number of parts, and loses no text', () => {
  const blocks = parseBlocks(`${'a\n\n'.repeat(40_000)}end`);
  expect(blocks.length).toBe(maxParts + 1);
  expect(blocks.at(-1)).toMatchObject({ text: expect.stringMatching(/end$/) });
  for (const flood of ['[1]', '[', '**a', '*a ', '[a](http:', '`'])
    expect(parseSpans(flood.repeat(40_000)).length).toBeLessThanOrEqual(maxSpans + 2);
});
