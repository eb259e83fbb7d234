import { expect, test, vi } from 'vitest';
import { combineLocale, dateTimeFormat, firstDayOfWeek, formatDecimal, formatQuantity } from './locale.ts';

const at = Date.UTC(2027, 2, 4, 14, 5);

test.each([
  ['en', 'en-US', 'March 4', '2:05 PM'],
  ['en', 'en-GB', '4 March', '14:05'],
  ['en', 'de-CH', '4 March', '14:05'],
  ['en', 'uk', '4 March', '14:05'],
  ['en', 'en-US-u-hc-h23', 'March 4', '14:05'],
  ['ru', 'en-GB', '4 марта', '14:05'],
  ['zh', 'zh-TW', '3月4日', '下午2:05'],
])('%s strings in a browser with %s', (language, browser, date, time) => {
  const format = (options: Intl.DateTimeFormatOptions) =>
    dateTimeFormat(combineLocale(language, browser), { ...options, timeZone: 'UTC' })
      .format(at)
      .replace(/\s/g, ' ');
  expect(format({ day: 'numeric', month: 'long' })).toBe(date);
  expect(format({ hour: '2-digit', minute: '2-digit' })).toBe(time);
});

test.each([
  ['en-US', 0],
  ['de-CH', 1],
  ['C', 1],
])('the week in a browser with %s starts on day %d', (language, day) => {
  vi.stubGlobal('navigator', { language });
  expect(firstDayOfWeek()).toBe(day);
});

test('numbers have the separators of the browser, and the units of the UI language', () => {
  vi.stubGlobal('navigator', { language: 'pt-BR' });
  expect(formatDecimal(12_345.5, {})).toBe('12.345,5');
  expect(formatQuantity(1.5, 'en', { style: 'unit', unit: 'day', unitDisplay: 'long' })).toBe('1,5 days');
});
