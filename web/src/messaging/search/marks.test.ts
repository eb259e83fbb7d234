import { expect, test } from 'vitest';
import { findWords, wordsToMark } from './marks.ts';

const marked = (text: string, query: string, withinWords = false) =>
  findWords(text, { words: wordsToMark(query, []), withinWords }).map(([from, to]) => text.slice(from, to));

test('a word matches regardless of case and accents, at its offset in the original text', () => {
  expect(marked('😀 Straße, Café and cafe\u0301!', '"cafe" strasse')).toEqual(['Café', 'cafe\u0301', 'Straße']);
});

test('a word matches as a prefix, and a short word only as a whole', () => {
  expect(marked('start the artwork', 'art')).toEqual(['art']);
  expect(marked('an ant', 'an')).toEqual(['an']);
  expect(marked('start the artwork', 'art', true)).toEqual(['art', 'art']);
});

test('Chinese matches anywhere in a sentence', () => {
  expect(marked('明天在码头见面', '码头')).toEqual(['码头']);
});

test('the forms that the server matched are marked too', () => {
  const hit = { excerpt: 'Two Cities', words: [{ offset: 4, length: 6 }] };
  expect(wordsToMark('city', [hit])).toEqual(['city', 'cities']);
});
