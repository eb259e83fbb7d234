import { russian } from '../../../../i18n/plural.ts';
import type { Strings } from './en.ts';

const every = (once: string, one: string, few: string, many: string) => (n: number) =>
  n === 1 ? once : russian(one, few, many)(n);

const masculine = ['в первый', 'во второй', 'в третий', 'в четвёртый', 'в последний'];
const feminine = ['в первую', 'во вторую', 'в третью', 'в четвёртую', 'в последнюю'];
const neuter = ['в первое', 'во второе', 'в третье', 'в четвёртое', 'в последнее'];
const weekdays = [
  ['воскресенье', neuter],
  ['понедельник', masculine],
  ['вторник', masculine],
  ['среду', feminine],
  ['четверг', masculine],
  ['пятницу', feminine],
  ['субботу', feminine],
] as const;

export const ru: Strings = {
  every: {
    DAILY: every('Каждый день', 'Раз в # день', 'Раз в # дня', 'Раз в # дней'),
    WEEKLY: every('Каждую неделю', 'Раз в # неделю', 'Раз в # недели', 'Раз в # недель'),
    MONTHLY: every('Каждый месяц', 'Раз в # месяц', 'Раз в # месяца', 'Раз в # месяцев'),
  },
  everyOn: (every, days) => `${every} ${days}`,
  weekday(day, week) {
    const [name, weeks] = weekdays[day]!;
    return week ? `${weeks.at(week > 0 ? week - 1 : -1)} ${name}` : `${day === 2 ? 'во' : 'в'} ${name}`;
  },
  monthDay: (day) => (day < 0 ? 'в последний день' : `${day}-го числа`),
  repeats: 'Повторять',
  never: 'Нет',
  repeatsHint: 'Варианты зависят от даты начала',
  interval: 'Как часто',
  times: 'Сколько раз',
  timesDescription: 'На каждую дату отдельная запись',
};
