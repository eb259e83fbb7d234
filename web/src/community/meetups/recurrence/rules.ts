// Builds and describes recurrence rules (RFC 5545, section 3.3.10). Only the server expands them into dates.

import { formatList } from '../../../i18n/index.ts';
import type { Strings } from './i18n/en.ts';

export type Frequency = 'DAILY' | 'WEEKLY' | 'MONTHLY';

/** A Pattern is a choice in the event form. The start date supplies its weekday or day of the month. */
export type Pattern = 'never' | 'daily' | 'weekly' | 'monthDay' | 'nthWeekday' | 'lastWeekday' | 'lastDay';

const weekdays = ['SU', 'MO', 'TU', 'WE', 'TH', 'FR', 'SA'];

/** The highest day number that exists in every month. */
const maxMonthDay = 28;

/**
 * rulesFor maps each pattern that fits the start date to its recurrence rule. The rules omit INTERVAL and
 * COUNT.
 */
export function rulesFor(starts: string): Map<Pattern, string> {
  const date = new Date(`${starts}Z`);
  const [day, weekday] = [date.getUTCDate(), weekdays[date.getUTCDay()]];
  const daysLeft = new Date(Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1, 0)).getUTCDate() - day;
  const rules = new Map<Pattern, string>([
    ['never', ''],
    ['daily', 'FREQ=DAILY'],
    ['weekly', `FREQ=WEEKLY;BYDAY=${weekday}`],
  ]);
  if (day <= maxMonthDay) {
    rules.set('monthDay', `FREQ=MONTHLY;BYMONTHDAY=${day}`);
    rules.set('nthWeekday', `FREQ=MONTHLY;BYDAY=${Math.ceil(day / 7)}${weekday}`);
  }
  if (daysLeft < 7) rules.set('lastWeekday', `FREQ=MONTHLY;BYDAY=-1${weekday}`);
  if (daysLeft === 0) rules.set('lastDay', 'FREQ=MONTHLY;BYMONTHDAY=-1');
  return rules;
}

/**
 * choose returns the `wanted` pattern and its rule. If a monthly pattern no longer fits the start date, it
 * falls back to the nth or last weekday of the month.
 */
export function choose(starts: string, wanted: Pattern): [Pattern, string] {
  const rules = rulesFor(starts);
  const pattern = ([wanted, 'nthWeekday', 'lastWeekday'] as const).find((p) => rules.has(p)) ?? 'never';
  return [pattern, rules.get(pattern)!];
}

export const parseRule = (rule: string): { FREQ: Frequency; INTERVAL?: string; BYDAY?: string; BYMONTHDAY?: string } =>
  Object.fromEntries(rule.split(';').map((part) => part.split('=')));

/** describeRule returns a description such as "Every 2 weeks on Tuesday". */
export function describeRule(rule: string, strings: Strings): string {
  const { FREQ, INTERVAL = 1, BYDAY, BYMONTHDAY } = parseRule(rule);
  const days =
    BYDAY?.split(',').map((day) => strings.weekday(weekdays.indexOf(day.slice(-2)), Number(day.slice(0, -2)))) ??
    BYMONTHDAY?.split(',').map((day) => strings.monthDay(Number(day)));
  const every = strings.every[FREQ](Number(INTERVAL));
  return days ? strings.everyOn(every, formatList(days)) : every;
}
