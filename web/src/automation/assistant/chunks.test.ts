import { expect, test } from 'vitest';
import { hasGap, applyChunk, type PartialAnswer } from './chunks.ts';

const after = (...pieces: [attempt: number, offset: number, text: string][]) =>
  pieces.reduce<PartialAnswer>((a, [attempt, offset, text]) => applyChunk(a, { attempt, offset, text }), {
    question: 1,
    assistant: 'a',
    attempt: 0,
    text: '',
    length: 0,
  });

test('pieces that repeat or overlap add only what is new', () => {
  expect(after([1, 0, 'ab😀'], [1, 0, 'ab'], [1, 2, '😀cd'], [1, 6, 'e']).text).toBe('ab😀cde');
});

test('a lost piece leaves a gap until the text has come', () => {
  const lost = after([1, 0, 'ab'], [1, 4, 'ef']);
  expect([lost.text, hasGap(lost)]).toEqual(['ab', true]);
  expect(hasGap(applyChunk(lost, { attempt: 1, offset: 0, text: 'abcd' }))).toBe(true);
  expect(applyChunk(lost, { attempt: 1, offset: 1, text: 'bcdef' })).toMatchObject({ text: 'abcdef', length: 6 });
});

test('a new attempt begins again, and the one before adds nothing to it', () => {
  expect(after([1, 0, 'first'], [2, 0, 'x'], [1, 1, 'irst try'])).toMatchObject({ text: 'x', length: 1 });
  expect(after([1, 0, 'first'], [2, 3, 'ond'])).toMatchObject({ text: '', length: 6 });
});
