import type { Strings } from './en.ts';

export const zh: Strings = {
  every: {
    DAILY: (n) => (n === 1 ? '每天' : `每 ${n} 天`),
    WEEKLY: (n) => (n === 1 ? '每周' : `每 ${n} 周`),
    MONTHLY: (n) => (n === 1 ? '每月' : `每 ${n} 个月`),
  },
  everyOn: (every, days) => `${every}的${days}`,
  weekday: (day, week) =>
    `${week < 0 ? '最后一个' : week ? `第${'一二三四'[week - 1]}个` : ''}星期${'日一二三四五六'[day]}`,
  monthDay: (day) => (day < 0 ? '最后一天' : ` ${day} 日`),
  repeats: '重复',
  never: '不重复',
  repeatsHint: '选项取决于开始日期',
  interval: '频率',
  times: '场次数',
  timesDescription: '每场名额单独计算',
};
