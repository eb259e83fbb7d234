import type { RightKind } from '@kith/sdk/types';
import type { Catalog } from './catalog.ts';
import type { fields as english } from './en.ts';
import texts from './ru.json';

const fields: typeof english = {
  name: 'имя или название',
  title: 'название',
  description: 'описание',
  text: 'текст',
  content: 'сообщение',
  details: 'описание',
  reason: 'причину',
  announcement: 'объявление',
  status: 'статус',
  gender: 'пол',
  email: 'адрес электронной почты',
  country_code: 'страну',
  locations: 'список мест',
  language: 'язык',
  time_zone: 'часовой пояс',
  starts_at: 'время начала',
  ends_at: 'время окончания',
  due_at: 'срок',
  options: 'варианты ответа',
  emoji: 'эмодзи',
  photo: 'фото',
  attachments: 'вложения',
  filename: 'имя файла',
  url: 'ссылку',
  targetUrl: 'URL',
  max_viewers: 'число зрителей',
  shipping_address: 'адрес доставки',
};

const rights: Partial<Record<RightKind, string>> = {
  SEND: 'отправлять здесь сообщения',
  SEND_IMAGES: 'отправлять здесь фото',
  SEND_VIDEOS: 'отправлять здесь видео',
  SEND_VOICE: 'отправлять здесь голосовые сообщения',
  SEND_FILES: 'отправлять здесь файлы',
  SEND_POLLS: 'создавать здесь опросы',
  SEND_LINKS: 'отправлять здесь ссылки',
  REACT: 'ставить здесь реакции и голосовать',
  COMMENT: 'оставлять здесь комментарии',
  INVITE: 'приглашать пользователей',
  PIN: 'закреплять сообщения',
  CHANGE_INFO: 'менять название, фото и объявление',
  APPROVE: 'одобрять заявки на вступление',
  DELETE_MESSAGES: 'удалять сообщения других участников',
  RESTRICT: 'ограничивать участников',
  BAN: 'удалять участников',
  SEE_LOG: 'просматривать журнал действий',
  CHANGE_SETTINGS: 'менять настройки',
  MANAGE_ROLES: 'управлять ролями',
  ORGANISE: 'создавать здесь мероприятия',
  ADD_TO_ALBUMS: 'пополнять здесь альбомы',
  MENTION_ALL: 'упоминать всех участников',
};

export default {
  texts,
  params: {
    field: (path) => fields[path.split('.').pop() as keyof typeof fields] ?? 'все поля',
    right: (right) => rights[right as RightKind] ?? 'выполнять это действие',
  },
} satisfies Catalog;
