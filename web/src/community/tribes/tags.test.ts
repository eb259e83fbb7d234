import { expect, test } from 'vitest';
import { withHashtags } from './tags.ts';

const tags = (text: string) =>
  withHashtags({ text }).entities?.map(({ offset = 0, length = 0 }) => text.slice(offset, offset + length)) ?? [];

test('a hashtag begins a word and has a letter', () => {
  expect(tags('#dawn at 😀 #море, 看#日出 (#2026_trip) C# a#b #1')).toEqual(['#dawn', '#море', '#日出', '#2026_trip']);
});

test('the end of a link is no hashtag', () => {
  expect(tags('https://example.org/看#top #real')).toEqual(['#real']);
});

test('a post gets no more hashtags than the server takes', () => {
  expect(tags('#a '.repeat(30))).toHaveLength(10);
});

test('an edit marks hashtags anew, and keeps mentions', () => {
  const mention = { type: 'mention', offset: 0, length: 4, value: 'ann' };
  expect(
    withHashtags({ text: '@Ann dawn', marks: [mention, { type: 'hashtag', offset: 5, length: 4 }] }).entities,
  ).toEqual([mention]);
});

test.each(['＃海', 'こんにちは#海', '👋#海'])('finds the hashtag in %s', (text) =>
  expect(withHashtags({ text }).entities).toEqual([{ type: 'hashtag', offset: text.length - 2, length: 2 }]),
);

test.each(['#قایق\u200cرانی', '#col·legi'])('takes the whole word in %s', (text) =>
  expect(withHashtags({ text }).entities).toEqual([{ type: 'hashtag', offset: 0, length: text.length }]),
);
