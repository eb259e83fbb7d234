// Russian strings for the thread panels.

import type { Strings } from './en.ts';

export const ru: Strings = {
  comments: 'Комментарии',
  thread: 'Обсуждение',
  root: 'Первое сообщение',
  showInChat: 'Показать в чате',
  follow: 'Следить за обсуждением',
  mute: 'Без уведомлений',
  unfollow: 'Не следить',
  notifications: {
    FOLLOWING_UNSPECIFIED: 'Уведомления об ответах: вы не следите',
    FOLLOWED: 'Уведомления об ответах: включены',
    MUTED: 'Уведомления об ответах: выключены',
  },
  unavailable: 'Обсуждение недоступно',
  unavailableWhy: 'Оно удалено, или у вас нет к нему доступа.',
  offline: 'Нет соединения',
  offlineWhy: 'Обсуждение откроется, как только появится связь.',
  commentsOff: 'Комментарии выключены.',
  cannotReply: 'Вы не можете отвечать в этом обсуждении.',
  encryptedNote: 'В зашифрованной группе ответы видны и в самом чате.',
  noThreads: 'Обсуждений пока нет',
  noThreadsHint: 'Откройте меню сообщения и выберите «Ответить в обсуждении».',
  older: 'Показать более ранние',
};
