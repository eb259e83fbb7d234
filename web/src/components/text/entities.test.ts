import { describe, expect, it } from 'vitest';
import { mentionQuery, splitIntoMessages, insertMention, trimmed, applyInput, type RichText } from './entities.ts';

const maya = { type: 'mention', offset: 3, length: 5, value: 'ann' };
const written: RichText = { text: 'Hi @Maya, come', marks: [maya] };

/** marked returns the text that each mark covers. */
const marked = ({ text, marks = [] }: RichText) => marks.map((m) => text.slice(m.offset, (m.offset ?? 0) + m.length!));
const type = (text: string, caret: number) => applyInput(written, text, caret);

describe('a mention', () => {
  it('moves with the text before it', () => expect(marked(type('Hello @Maya, come', 5))).toEqual(['@Maya']));
  it('moves by UTF-16 units', () => expect(type('🌅Hi @Maya, come', 2).marks).toEqual([{ ...maya, offset: 5 }]));
  it('stays when something is written after it, also right after it', () => {
    expect(marked(type('Hi @Maya, come!', 15))).toEqual(['@Maya']);
    expect(marked(type('Hi @Mayaa, come', 9))).toEqual(['@Maya']);
  });
  it('goes when its name is changed, cut off or deleted', () => {
    expect(marked(type('Hi @Mayya, come', 7))).toEqual([]);
    expect(marked(type('Hi @May, come', 7))).toEqual([]);
    expect(marked(type('Hi , come', 3))).toEqual([]);
    expect(marked(type('', 0))).toEqual([]);
  });
  it('stays when the same letter is written before it', () => {
    const twice = { text: 'aa@aa', marks: [{ type: 'mention', offset: 2, length: 3, value: 'ann' }] };
    expect(applyInput(twice, 'aaa@aa', 1).marks![0]!.offset).toBe(3);
  });
  it('is where it belongs when blanks around the text are cut off', () => {
    const { text, marks } = trimmed({ text: '  @Maya \n', marks: [{ ...maya, offset: 2 }] });
    expect({ text, marks }).toEqual({ text: '@Maya', marks: [{ ...maya, offset: 0 }] });
  });
});

describe('a bold part', () => {
  const bold = { text: 'a very big boat', marks: [{ type: 'bold', offset: 2, length: 8 }] };
  it('grows when somebody writes in it', () =>
    expect(marked(applyInput(bold, 'a very, very big boat', 12))).toEqual(['very, very big']));
  it('shrinks when a part of it goes', () => {
    expect(marked(applyInput(bold, 'a big boat', 2))).toEqual(['big']);
    expect(marked(applyInput(bold, 'a very boat', 6))).toEqual(['very']);
  });
  it('goes with its text', () => expect(marked(applyInput(bold, 'a boat', 2))).toEqual([]));
});

describe('a name that is begun', () => {
  it('is what stands between an @ and the caret', () => {
    expect(mentionQuery('Hi @ma', 6)).toEqual({ from: 3, name: 'ma' });
    expect(mentionQuery('你好@', 3)).toEqual({ from: 2, name: '' });
    expect(mentionQuery('@', 1)).toEqual({ from: 0, name: '' });
    expect(mentionQuery('(@Лев all', 5)).toEqual({ from: 1, name: 'Лев' });
  });
  it.each([
    '＠B',
    '﹫B',
    'こんにちは@B',
    'ユーザー＠B',
    '안녕@B',
    'สวัสดี@B',
    '👋@B',
    '❤️@B',
    'hi,@B',
    'hi.@B',
    '„@B',
    '@Ann/@B',
  ])('is found in %s', (text) => expect(mentionQuery(text, text.length)).toEqual({ from: text.length - 2, name: 'B' }));
  it.each(['ann1@B', 'josé@B', 'ann_@B', 'メールはann＠B', 'https://example.org/@B'])('is not found in %s', (text) =>
    expect(mentionQuery(text, text.length)).toBeUndefined(),
  );
  it('is not part of an address, and ends with a blank', () => {
    expect(mentionQuery('ann@kith', 8)).toBeUndefined();
    expect(mentionQuery('@ann and', 8)).toBeUndefined();
  });
  it('becomes a mention, among those that are there', () => {
    const next = insertMention({ text: '@le and @Maya', marks: [{ ...maya, offset: 8 }] }, 0, 3, 'Лев', 'cat');
    expect(next.text).toBe('@Лев and @Maya');
    expect(next.caret).toBe(5);
    expect(marked(next)).toEqual(['@Лев', '@Maya']);
  });
});

describe('a text that is too long for one message', () => {
  it('is cut between words, and marks stay with them', () => {
    const parts = splitIntoMessages(written, 9);
    expect(parts.map((p) => p.text)).toEqual(['Hi @Maya,', 'come']);
    expect(parts.map(marked)).toEqual([['@Maya'], []]);
  });
  it('is cut anywhere if it has no blank, but not within a character', () => {
    expect(splitIntoMessages({ text: 'a🌅🌅🌅' }, 4).map((p) => p.text)).toEqual(['a🌅', '🌅🌅']);
  });
});
