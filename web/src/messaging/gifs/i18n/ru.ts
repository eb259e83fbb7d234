import type { Strings } from './en.ts';

export const ru: Strings = {
  search: (provider) => `Поиск в ${provider}`,
  saved: 'Сохранённые',
  popular: 'Популярные',
  results: 'Результаты поиска',
  clear: 'Очистить',
  unsave: 'Удалить из избранного',
  showMore: 'Показать ещё',
  empty: 'Здесь появятся GIF, которые вы отправите или добавите в избранное.',
  unavailable: 'Поиск GIF сейчас недоступен.',
  notLoaded: 'Не удалось загрузить GIF. Попробуйте ещё раз.',
  searchWarning: 'Поиск GIF не защищён сквозным шифрованием. Сервер видит ваш запрос и выбранный GIF.',
  searchAnyway: 'Всё равно искать',
};
