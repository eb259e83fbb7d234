import type { Strings } from './en.ts';

export const ru: Strings = {
  warning: (bot) =>
    `Всё, что вы введёте после @${bot}, получит разработчик этого бота. Он также увидит ваше имя, имя пользователя и фото профиля.`,
  allow: 'Разрешить',
  frequent: 'Частые боты',
  resultsFrom: (bot) => `Результаты от @${bot}`,
  result: (n) => `Результат ${n}`,
  searching: 'Поиск…',
  noResults: 'Ничего не найдено',
  showMore: 'Показать ещё',
  chooseChat: 'Выберите чат',
  inlineBots: 'Инлайн-боты',
  allowedHint: (bot) => `Получает всё, что вы вводите после @${bot}`,
  revoke: 'Отозвать',
};
