// English strings for recurrence rules. The other languages must match this type.

import { plural } from '../../../../i18n/plural.ts';

const weekdays = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
const weeks = ['first', 'second', 'third', 'fourth'];

export const en = {
  every: {
    DAILY: plural('en', { one: 'Every day', other: 'Every # days' }),
    WEEKLY: plural('en', { one: 'Every week', other: 'Every # weeks' }),
    MONTHLY: plural('en', { one: 'Every month', other: 'Every # months' }),
  },
  everyOn: (every: string, days: string) => `${every} on ${days}`,
  /** `day` is 0 for Sunday. `week` is 1 to 4, -1 for the last in the month, or 0 in a weekly rule. */
  weekday: (day: number, week: number) => (week ? `the ${weeks[week - 1] ?? 'last'} ` : '') + weekdays[day],
  monthDay: (day: number): string => (day < 0 ? 'the last day' : `day ${day}`),
  repeats: 'Repeats',
  never: 'Never',
  repeatsHint: 'Options depend on the start date',
  interval: 'How often',
  times: 'Number of dates',
  timesDescription: 'Each date has its own guest list',
};

export type Strings = typeof en;
