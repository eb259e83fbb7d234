// Russian strings for link previews and contact cards.

import type { Strings } from './en.ts';

export const ru: Strings = {
  linkPreviews: 'Предпросмотр ссылок',
  linkPreviewsHint:
    'Сервер открывает введённые вами ссылки, чтобы добавить заголовок и картинку. Сайты не видят ваш IP-адрес.',
  shareContact: 'Отправить контакт',
  enterNumber: 'Ввести номер',
  name: 'Имя',
  phoneNumber: 'Номер телефона',
  invalidNumber: 'Введите номер телефона, например +7 900 123-45-67',
  viewProfile: 'Открыть профиль',
};
