// Date ranges for the search filter: the last week, the last month or a calendar year.

import type { SearchFilter } from '@kith/sdk/types';

const day = 86_400_000;
const lately: Record<string, number> = { week: 7 * day, month: 30 * day };

/** Number of years listed individually. */
const years = 6;
const yearOf = (now: number) => new Date(now).getFullYear();
const newYear = (year: number) => new Date(year, 0).getTime();

/** periods returns the keys of the selectable date ranges. */
export const periods = (now: number) => [
  ...Object.keys(lately),
  ...Array.from({ length: years }, (_, ago) => `${yearOf(now) - ago}`),
  'earlier',
];

export function boundsOf(period: string | undefined, now: number): Pick<SearchFilter, 'since' | 'before'> {
  if (!period) return {};
  if (period === 'earlier') return { before: newYear(yearOf(now) - years + 1) };
  return lately[period]
    ? { since: Math.round(now - lately[period]) }
    : { since: newYear(Number(period)), before: newYear(Number(period) + 1) };
}
