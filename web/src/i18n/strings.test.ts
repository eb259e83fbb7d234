import { beforeEach, expect, test, vi } from 'vitest';

let strings: typeof import('./strings.ts');

/** The directory of a string that only the full bundles have. */
const feature = 'area/feature';
const bundle = (title: string) => ({ default: { [`/src/${feature}/i18n/any.ts`]: { title } } });
const title = () => strings.stringsOf<{ title?: string }>(feature).title;

vi.doMock('./bundles/en-all.ts', () => bundle('English'));
vi.doMock('./bundles/ru-all.ts', () => bundle('Russian'));

beforeEach(async () => {
  vi.resetModules();
  strings = await import('./strings.ts');
  await strings.loadStrings('en');
});

test('the strings of optional features load with the first such feature, and then follow the language', async () => {
  expect(title()).toBeUndefined();
  expect(await strings.withStrings(Promise.resolve('module'))).toBe('module');
  expect(title()).toBe('English');
  await strings.loadStrings('ru');
  expect(title()).toBe('Russian');
});

test('a feature that loads during a change of language ends up in the new language', async () => {
  await Promise.all([strings.loadStrings('ru'), strings.loadAllStrings()]);
  expect(title()).toBe('Russian');
});
