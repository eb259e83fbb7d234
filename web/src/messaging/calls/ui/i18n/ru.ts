import type { Strings } from './en.ts';

export const ru: Strings = {
  call: 'Звонок',
  join: 'Присоединиться',
  full: 'Мест нет',
  callAgain: 'Позвонить снова',
  callBack: 'Перезвонить',
  records: {
    outgoing: 'Исходящий звонок',
    incoming: 'Входящий звонок',
    group: 'Групповой звонок',
    unanswered: 'Звонок без ответа',
    failed: 'Прерванный звонок',
  },
  voice: 'Аудио',
};
