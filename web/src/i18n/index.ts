// Localized strings and formatters. Read `t` during rendering,
// because a language change replaces its values and rerenders the app.

import { signal } from '@preact/signals';
import { serverNow } from '../store/time.ts';
import type { Text } from './en.ts';
import { loadStrings, stringsOf } from './strings.ts';
import { dateTimeFormat, formatDecimal, formatQuantity, localeFor } from './locale.ts';

export const languages = { en: 'English', ru: 'Русский', zh: '中文' };
export type Language = keyof typeof languages;

/** t has the strings that several screens share. */
export const t = stringsOf<Text>('');

/** language is the current UI language. */
export const language = signal<Language>('en');

/**
 * defineLabels returns an optional feature's tab names, menu items and other texts that are shown before its strings
 * have loaded. Like `t`, the object changes with the language.
 */
export function defineLabels<Labels extends object>(
  texts: { en: Labels } & Record<'ru' | 'zh', NoInfer<Labels>>,
): Labels {
  const labels = {} as Labels;
  language.subscribe((current) => Object.assign(labels, texts[current]));
  return labels;
}

const place = 'kith-language';

/** setLanguage switches the UI language and saves the choice on this device. */
export async function setLanguage(next: Language) {
  await loadStrings(next);
  document.documentElement.lang = next === 'zh' ? 'zh-Hans' : next;
  language.value = next;
  try {
    localStorage.setItem(place, next);
  } catch {
    /* Storage is blocked; the next load uses the browser's language. */
  }
}

/** preferredLanguage returns the saved language, else the first supported browser language, else English. */
export function preferredLanguage(): Language {
  let chosen: string | null = null;
  try {
    chosen = localStorage.getItem(place);
  } catch {
    /* Storage is blocked; use the browser's language. */
  }
  const known = (l: string | null): l is Language => l !== null && l in languages;
  return [chosen, ...navigator.languages.map((l) => l.split('-')[0]!)].find(known) ?? 'en';
}

/** locale returns the locale for Intl's date and time formats. See locale.ts. */
export const locale = () => localeFor(language.value);

const formats = new Map<string, Intl.DateTimeFormat>();

/**
 * cachedFormatter formats a timestamp. It caches formatters by language and `name`, because they are slow
 * to construct.
 */
export function cachedFormatter(at: number, name: string, options: Intl.DateTimeFormatOptions): string {
  const key = language.value + name;
  let f = formats.get(key);
  if (!f) formats.set(key, (f = dateTimeFormat(locale(), options)));
  return f.format(at);
}

const day = (at: number) => new Date(at).setHours(0, 0, 0, 0);
export const sameDay = (a: number, b: number) => day(a) === day(b);

/** formatTime returns the time of day, such as "14:05" or "2:05 PM". */
export const formatTime = (at: number) => cachedFormatter(at, 'clock', { hour: '2-digit', minute: '2-digit' });

/** formatDate returns "Today", "Yesterday" or a long date. The current year is omitted. */
export function formatDate(at: number): string {
  const days = Math.round((day(serverNow()) - day(at)) / 86_400_000);
  if (days === 0) return t.today;
  if (days === 1) return t.yesterday;
  return new Date(at).getFullYear() === new Date(serverNow()).getFullYear()
    ? cachedFormatter(at, 'day', { weekday: 'long', day: 'numeric', month: 'long' })
    : cachedFormatter(at, 'year', { day: 'numeric', month: 'long', year: 'numeric' });
}

/**
 * formatShortTime returns a compact timestamp for lists: the time for today, the weekday for the past
 * week, and otherwise the date. A date outside the current year includes its year.
 */
export function formatShortTime(at: number): string {
  const days = Math.round((day(serverNow()) - day(at)) / 86_400_000);
  if (days <= 0) return formatTime(at);
  if (days < 7) return cachedFormatter(at, 'weekday', { weekday: 'short' });
  return new Date(at).getFullYear() === new Date(serverNow()).getFullYear()
    ? cachedFormatter(at, 'short', { day: 'numeric', month: 'short' })
    : cachedFormatter(at, 'dated', { day: 'numeric', month: 'short', year: 'numeric' });
}

/** formatFutureTime formats an upcoming time, adding the weekday or date unless it is today. */
export function formatFutureTime(at: number): string {
  const days = Math.round((day(at) - day(serverNow())) / 86_400_000);
  if (days <= 0) return formatTime(at);
  const time = { hour: '2-digit', minute: '2-digit' } as const;
  return days < 7
    ? cachedFormatter(at, 'ahead', { weekday: 'short', ...time })
    : cachedFormatter(at, 'far ahead', { day: 'numeric', month: 'short', ...time });
}

/** formatRelative formats a delay in hours or days, such as "in 3 days". */
export function formatRelative(seconds: number): string {
  const hours = Math.round(seconds / 3600);
  return new Intl.RelativeTimeFormat(locale(), { numeric: 'always' }).format(
    hours < 24 ? hours : Math.round(hours / 24),
    hours < 24 ? 'hour' : 'day',
  );
}

/** formatUnit returns a label such as "3 hours". */
export const formatUnit = (n: number, unit: string, options: Intl.NumberFormatOptions = { unitDisplay: 'long' }) =>
  formatQuantity(n, language.value, { style: 'unit', unit, ...options });

/** formatDuration formats whole seconds in the largest exact unit, such as "7 days" or "1 year". */
export function formatDuration(seconds: number): string {
  const units = [
    ['year', 365 * 86_400],
    ['day', 86_400],
    ['hour', 3600],
    ['minute', 60],
    ['second', 1],
  ] as const;
  const [unit, length] = units.find(([, s]) => seconds % s === 0)!;
  return formatUnit(seconds / length, unit);
}

/** formatMonths returns a label such as "6 months". */
export const formatMonths = (n: number) => formatUnit(n, 'month');

/** formatDateTime returns a label such as "Yesterday, 14:05". */
export const formatDateTime = (at: number) => `${formatDate(at)}, ${formatTime(at)}`;

/**
 * formatList joins names, as in "a, b, and c". Type `unit` gives "a, b, c"; it uses Intl's narrow style,
 * because Russian unit lists have no commas.
 */
export const formatList = (names: string[], type: Intl.ListFormatType = 'conjunction') =>
  new Intl.ListFormat(language.value, type === 'unit' ? { style: 'narrow' } : { type }).format(names);

/** formatBytes formats a size in KB, MB or GB. These are powers of 1,024, like the server's limits. */
export function formatBytes(n: number): string {
  const unit = n < 2 ** 20 ? 0 : n < 2 ** 30 ? 1 : 2;
  const many = n && Math.max(n / 1024 ** (unit + 1), 0.1);
  return `${formatDecimal(many, { maximumFractionDigits: many < 10 ? 1 : 0 })} ${t.byteUnits[unit]}`;
}

/** formatNumber formats a number with localized thousands separators. */
export const formatNumber = (n: number) => formatDecimal(n);
