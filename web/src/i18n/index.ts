// The words of the first load, in the person's language. `t` is read when something is drawn:
// after a change of language everything is drawn again. Screens that are loaded later import
// all.ts instead.

import { signal } from '@preact/signals';
import { serverNow } from '../store/time.ts';
import { en, type Text } from './en.ts';

export const languages = { en: 'English', ru: 'Русский', zh: '中文' };
export type Language = keyof typeof languages;

export let t: Text = en;

const words: Record<Language, () => Promise<Text>> = {
  en: async () => en,
  ru: async () => (await import('./ru.ts')).ru,
  zh: async () => (await import('./zh.ts')).zh,
};

/** language is the one on the screen. */
export const language = signal<Language>('en');

const place = 'kith-language';

type Load = (next: Language, first: Text) => Promise<unknown>;
const later = new Set<Load>();

/** also loads the words of screens that are not part of the first load: now, and whenever the language changes. */
export function also(load: Load) {
  later.add(load);
  return load(language.value, t);
}

/** speak changes the language, and remembers it on this device. */
export async function speak(next: Language) {
  const first = await words[next]();
  await Promise.all([...later].map((load) => load(next, first)));
  t = first;
  document.documentElement.lang = next === 'zh' ? 'zh-Hans' : next;
  language.value = next;
  try {
    localStorage.setItem(place, next);
  } catch {
    /* The browser's language is used next time. */
  }
}

/** preferred is the language that was chosen here, or the first of the browser's that Kith speaks. */
export function preferred(): Language {
  let chosen: string | null = null;
  try {
    chosen = localStorage.getItem(place);
  } catch {
    /* Without storage it was not chosen. */
  }
  const known = (l: string | null): l is Language => l !== null && l in languages;
  return [chosen, ...navigator.languages.map((l) => l.split('-')[0]!)].find(known) ?? 'en';
}

const formats = new Map<string, Intl.DateTimeFormat>();

/** format keeps a formatter for each name, because making one is slow. */
export function format(at: number, name: string, options: Intl.DateTimeFormatOptions): string {
  const key = language.value + name;
  let f = formats.get(key);
  if (!f) formats.set(key, (f = new Intl.DateTimeFormat(language.value === 'en' ? 'en-GB' : language.value, options)));
  return f.format(at);
}

const day = (at: number) => new Date(at).setHours(0, 0, 0, 0);
export const sameDay = (a: number, b: number) => day(a) === day(b);

/** clock says when, within a day. */
export const clock = (at: number) => format(at, 'clock', { hour: '2-digit', minute: '2-digit' });

/** date says which day, with the year if it is another one. */
export function date(at: number): string {
  const days = Math.round((day(serverNow()) - day(at)) / 86_400_000);
  if (days === 0) return t.today;
  if (days === 1) return t.yesterday;
  return new Date(at).getFullYear() === new Date().getFullYear()
    ? format(at, 'day', { weekday: 'long', day: 'numeric', month: 'long' })
    : format(at, 'year', { day: 'numeric', month: 'long', year: 'numeric' });
}

/** brief says when in a list: the time, the day of the week, or the date. */
export function brief(at: number): string {
  const days = Math.round((day(serverNow()) - day(at)) / 86_400_000);
  if (days <= 0) return clock(at);
  return days < 7
    ? format(at, 'weekday', { weekday: 'short' })
    : format(at, 'short', { day: 'numeric', month: 'short' });
}

/** dated is like brief, with the year if it is another one. */
export const dated = (at: number) =>
  new Date(at).getFullYear() === new Date(serverNow()).getFullYear()
    ? brief(at)
    : format(at, 'dated', { day: 'numeric', month: 'short', year: 'numeric' });

/** ahead says when something is going to happen. */
export function ahead(at: number): string {
  const days = Math.round((day(at) - day(serverNow())) / 86_400_000);
  if (days <= 0) return clock(at);
  const time = { hour: '2-digit', minute: '2-digit' } as const;
  return days < 7
    ? format(at, 'ahead', { weekday: 'short', ...time })
    : format(at, 'far ahead', { day: 'numeric', month: 'short', ...time });
}

/** within says after how long: in 3 days. */
export function within(seconds: number): string {
  const hours = Math.round(seconds / 3600);
  return new Intl.RelativeTimeFormat(language.value, { numeric: 'always' }).format(
    hours < 24 ? hours : Math.round(hours / 24),
    hours < 24 ? 'hour' : 'day',
  );
}

/** lasting says how long: 7 days, 1 year. */
export function lasting(seconds: number): string {
  const units = [
    ['year', 365 * 86_400],
    ['day', 86_400],
    ['hour', 3600],
    ['minute', 60],
    ['second', 1],
  ] as const;
  const [unit, length] = units.find(([, s]) => seconds % s === 0)!;
  return new Intl.NumberFormat(language.value, { style: 'unit', unit, unitDisplay: 'long' }).format(seconds / length);
}

/** months says how many: 6 months. */
export const months = (n: number) =>
  new Intl.NumberFormat(language.value, { style: 'unit', unit: 'month', unitDisplay: 'long' }).format(n);

/** moment says the day and the time. */
export const moment = (at: number) => `${date(at)}, ${clock(at)}`;

/** list joins names as the language does: a, b and c. As a `unit` they are only separated, which Russian would do by spaces. */
export const list = (names: string[], type: Intl.ListFormatType = 'conjunction') =>
  new Intl.ListFormat(language.value, type === 'unit' ? { style: 'narrow' } : { type }).format(names);

/** bytes says how much that is, in the units of the server's limits. */
export function bytes(n: number): string {
  const unit = n < 2 ** 20 ? 0 : n < 2 ** 30 ? 1 : 2;
  const many = n && Math.max(n / 1024 ** (unit + 1), 0.1);
  return `${many.toLocaleString(language.value, { maximumFractionDigits: many < 10 ? 1 : 0 })} ${t.byteUnits[unit]}`;
}

/** number writes large numbers with separators. */
export const number = (n: number) => n.toLocaleString(language.value);
