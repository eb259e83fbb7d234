import { expect, test } from 'vitest';
import { find, parseTowns } from './find.ts';
import list from './towns.txt?raw';

test('a town is found in three scripts, without accents, and by its whole name before larger ones', () => {
  const towns = parseTowns(list);
  const first = (typed: string) =>
    find(towns, typed)
      .slice(0, 1)
      .map(({ name, country }) => `${name} ${country}`)
      .join();
  expect(['tromso', 'ПАРИЖ', '香港', 'sao paulo', 'york', 'нью йорк', ' - ', 'no such town'].map(first)).toEqual([
    'Tromsø NO',
    'Париж FR',
    '香港 HK',
    'São Paulo BR',
    'York GB',
    'Нью-Йорк US',
    '',
    '',
  ]);
  expect(['北京市', '台北市', '烟台', '鞍山'].map(first)).toEqual(['北京 CN', '台北市 TW', '烟台市 CN', '鞍山 CN']);
  expect(find(towns, 'par')).toHaveLength(6);
  expect(find(towns, 'paris')[0]).toMatchObject({ latitude: 48.85, longitude: 2.35 });
});
