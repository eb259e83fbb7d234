import { expect, it } from 'vitest';
import { en } from './i18n/en.ts';
import { ru } from './i18n/ru.ts';
import { zh } from './i18n/zh.ts';
import { choose, describeRule } from './rules.ts';

it.each([
  ['2026-01-13', 'weekly', 'FREQ=WEEKLY;BYDAY=TU'],
  ['2026-01-13', 'nthWeekday', 'FREQ=MONTHLY;BYDAY=2TU'],
  ['2026-04-24', 'nthWeekday', 'FREQ=MONTHLY;BYDAY=4FR'],
  ['2026-04-24', 'lastWeekday', 'FREQ=MONTHLY;BYDAY=-1FR'],
  ['2026-07-24', 'lastWeekday', 'FREQ=MONTHLY;BYDAY=4FR'],
  ['2026-05-29', 'nthWeekday', 'FREQ=MONTHLY;BYDAY=-1FR'],
  ['2028-02-29', 'lastDay', 'FREQ=MONTHLY;BYMONTHDAY=-1'],
] as const)('from %s, %s is %s', (date, pattern, rule) => expect(choose(`${date}T23:30`, pattern)[1]).toBe(rule));

it.each([
  ['FREQ=WEEKLY;INTERVAL=2;BYDAY=TU', ['Every 2 weeks on Tuesday', 'Раз в 2 недели во вторник', '每 2 周的星期二']],
  [
    'FREQ=MONTHLY;COUNT=6;BYDAY=+2TU',
    ['Every month on the second Tuesday', 'Каждый месяц во второй вторник', '每月的第二个星期二'],
  ],
  [
    'FREQ=MONTHLY;BYDAY=-1FR',
    ['Every month on the last Friday', 'Каждый месяц в последнюю пятницу', '每月的最后一个星期五'],
  ],
  ['FREQ=MONTHLY;BYMONTHDAY=3', ['Every month on day 3', 'Каждый месяц 3-го числа', '每月的 3 日']],
])('describes %s', (rule, want) => expect([en, ru, zh].map((strings) => describeRule(rule, strings))).toEqual(want));
