import { expect, test } from 'vitest';
import type { MarkdownNode } from '../../components/text/markdown-tree.ts';
import { citationsIn, maxCitations, parseAnswer } from './markdown.ts';

const draw = (node: MarkdownNode): string =>
  typeof node === 'string' ? node : `${node.tag}{${node.children.map(draw).join('')}}`;
const drawn = (text: string) => parseAnswer(text).map(draw).join('');

test.each([
  [' ## Plan\n one\ntwo\n```js\n- x\n\ny', 'h2{Plan}p{one\ntwo}pre{- x\n\ny}'],
  ['> a\n\n1. b\n   - c\n2. d', 'blockquote{p{a}}ol{li{bul{li{c}}}li{d}}'],
  ['Tides:\n|a|\n|-|\n|**b** [1]|', 'p{Tides:}table{thead{tr{th{a}}}tbody{tr{td{strong{b} cite{[1]}}}}}'],
  ['**注意：**请看', 'p{strong{注意：}请看}'],
  ['a\n<think>b</think>c', 'p{a}think{b}p{c}'],
  ['<think>so far', 'think{so far}'],
  ['a\n</think>\nb', 'think{a}p{b}'],
  ['```\n<think>a</think>\n```', 'pre{<think>a</think>}'],
])('%j is parsed', (text, want) => expect(drawn(text)).toBe(want));

test.each(['**so far', 'a `b', '2*3*4', '[1', '<img src=x>', 'use <think> tags', '[a]: https://a.b'])(
  '%j is text',
  (text) => expect(drawn(text)).toBe(`p{${text}}`),
);

test('a link or an image shows its whole URL', () =>
  expect(drawn('[your bank](https://evil.example/?q=1) ![](https://evil.example/a.png)')).toBe(
    'p{your bank (https://evil.example/?q=1) https://evil.example/a.png}',
  ));

test('a URL has no invisible characters, but an emoji keeps them', () => {
  expect(drawn('https://\u202eelpmaxe.live&#x202e;')).toBe('p{https://elpmaxe.live}');
  for (const host of ['https://evil.example', 'evil.com'])
    expect(drawn(`👩‍🚀 ${host}/\u{e0034}&#xe0037;\u200b\ufe01a`)).toBe(`p{👩‍🚀 ${host}/a}`);
});

test('sources are cited in words, not in code', () => {
  expect(citationsIn(parseAnswer('a [3] **b [1, 3]** `c[7]`\n- d [2]\n```\ne[8]\n```'))).toEqual([3, 1, 2]);
});

test.each(['> ', '- ', 'a\n\n', '[1]', '[', '*a* ', '[a](http:', '<think>a</think>\n'])(
  '10,000 times %j makes few elements, and loses no text',
  (flood) => {
    const all = drawn(`${flood.repeat(10_000)}end`);
    expect(all.match(/\{/g)!.length).toBeLessThanOrEqual(maxCitations + 1);
    expect(all.endsWith('end}')).toBe(true);
  },
);
