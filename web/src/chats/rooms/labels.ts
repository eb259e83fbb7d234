// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    roomSummary: 'A live chat for anyone with the link. Messages aren’t saved.',
    newRoom: 'New room',
  },
  ru: {
    roomSummary: 'Живой чат для всех, у кого есть ссылка. Сообщения не сохраняются.',
    newRoom: 'Новая комната',
  },
  zh: {
    roomSummary: '凭链接即可加入的实时聊天，消息不会保存。',
    newRoom: '新建聊天室',
  },
});
