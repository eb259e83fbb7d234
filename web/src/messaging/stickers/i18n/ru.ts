import type { Strings } from './en.ts';

export const ru: Strings = {
  builtinTitle: 'Лисёнок Кит',
  packs: 'Наборы стикеров',
  newPack: 'Новый набор',
  editPack: 'Изменить набор',
  viewPack: 'Открыть набор',
  clear: 'Очистить',
  install: 'Добавить стикеры',
  uninstall: 'Убрать стикеры',
  shareLink: 'Ссылка на набор',
  packName: 'Название набора',
  editorHint:
    'Любой, кто получит стикер или ссылку, сможет посмотреть и добавить весь набор. Ваше имя не показывается.',
  addImages: 'Добавить картинки',
  preparing: 'Обработка картинок…',
  saving: 'Сохранение…',
  savedWhenOnline: 'Сохранится после подключения',
  deleteTitle: 'Удалить набор стикеров?',
  deleteHint: 'Набор будет удалён у всех. Уже отправленные стикеры останутся в чатах.',
  unavailable: 'Стикер недоступен',
  offline: 'Подключитесь к интернету, чтобы загрузить стикеры.',
  emojiFor: (n) => `Эмодзи для стикера ${n}`,
  moveEarlier: (n) => `Переместить стикер ${n} ближе к началу`,
  moveToEnd: 'Переместить стикер 1 в конец',
  removeSticker: (n) => `Удалить стикер ${n}`,
  packFull: (limit) => `В наборе может быть не больше ${limit} стикеров.`,
  notImage: (name) => `Не удалось открыть ${name}. Выберите картинку PNG, JPEG, WebP или GIF.`,
  madeStill: (name, side, megabytes) =>
    `${name} будет без анимации. Для анимированного стикера нужен GIF, WebP или PNG размером до ${side} × ${side} пикселей и до ${megabytes} МБ.`,
  tooManyPixels: (name, megapixels) => `Файл ${name} слишком большой. Выберите картинку до ${megapixels} Мп.`,
};
