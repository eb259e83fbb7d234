import type { Strings } from './en.ts';

export const ru: Strings = {
  getStarted: 'Вот с чего можно начать.',
  findPerson: 'Найти человека',
  findPersonHint: 'Поиск по имени пользователя',
  shareLink: 'Поделиться своей ссылкой',
  shareLinkHint: 'По ней друзья смогут вам написать',
  createGroup: 'Создать группу',
  createGroupHint: 'И пригласить людей по ссылке',
  publicChats: 'Публичные чаты',
  publicChatsHint: 'Группы и каналы, открытые для всех',
  discover: 'Обзор',
  discoverHint: 'Племена, события и люди',
  qrCode: 'QR-код вашей ссылки',
  share: 'Поделиться',
};
