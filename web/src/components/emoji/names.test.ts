import { describe, expect, it } from 'vitest';
import en from './en.txt?raw';
import { find, parse } from './names.ts';
import ru from './ru.txt?raw';
import zh from './zh.txt?raw';

const first = (file: string, language: string, query: string) =>
  find(parse(file, language), query)
    .slice(0, 8)
    .map((e) => e.emoji);

describe('emoji are found', () => {
  it('by their names, with the best one first', () => {
    // The cat with tears ranks above the grinning cat, which comes first in the list.
    expect(first(en, 'en', 'cat')[0]).toBe('😹');
    expect(first(en, 'en', 'sail')).toContain('⛵');
  });
  it('by other words', () => expect(first(en, 'en', 'happy smi')).toContain('😀'));
  it('by the name of a country, which the browser knows', () => expect(first(en, 'en', 'swed')).toEqual(['🇸🇪']));
  it('in Russian and in Chinese', () => {
    expect(first(ru, 'ru', 'Швец')).toEqual(['🇸🇪']);
    expect(first(zh, 'zh', '笑脸')).toContain('😀');
    expect(first(zh, 'zh', '瑞典')).toEqual(['🇸🇪']);
  });
  it('in the middle of a word, too, but later', () => {
    const found = find(parse(en, 'en'), 'boat').map((e) => e.emoji);
    expect(found).toContain('⛵');
    expect(found.indexOf('⛵')).toBeGreaterThan(found.indexOf('🚣'));
    expect(first(en, 'en', 'no such thing')).toEqual([]);
  });
});

it('every language has the same emoji', () => {
  const all = [parse(en, 'en'), parse(ru, 'ru'), parse(zh, 'zh')].map((groups) =>
    groups.map((g) => g.map((e) => e.emoji).join('')),
  );
  expect(all[1]).toEqual(all[0]);
  expect(all[2]).toEqual(all[0]);
  expect(all[0]).toHaveLength(9);
});
