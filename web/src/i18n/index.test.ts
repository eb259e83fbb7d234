import { expect, test } from 'vitest';
import { formatBytes, t } from './index.ts';
import { stringsOf } from './strings.ts';

test('sizes use the units that people know', () => {
  expect([3200, 13 * 2 ** 20, 10 * 2 ** 30].map(formatBytes)).toEqual(['3.1 KB', '13 MB', '10 GB']);
});

test('a count of views has a singular', () => {
  expect([1, 2].map(t.views)).toEqual(['1 view', '2 views']);
});

test('every module asks for the strings of a directory that has some', () => {
  const sources = import.meta.glob<string>(['/src/**/*.{ts,tsx}', '!**/*.test.ts'], {
    query: '?raw',
    import: 'default',
    eager: true,
  });
  const directories = Object.values(sources).flatMap((source) => /= stringsOf<.*>\('(.*)'\)/.exec(source)?.[1] ?? []);
  expect(directories).toEqual(expect.arrayContaining(['', 'users/people', 'chats/groups']));
  expect(directories.filter((directory) => !Object.keys(stringsOf(directory)).length)).toEqual([]);
});
