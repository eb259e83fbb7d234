// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    tribes: 'Tribes',
    tribeSummary: 'A community with its own posts, events and groups.',
    pageSummary: 'Your own posts, for people who follow you.',
    newTribe: 'New tribe',
  },
  ru: {
    tribes: 'Племена',
    tribeSummary: 'Сообщество со своими записями, мероприятиями и группами.',
    pageSummary: 'Ваши записи для ваших подписчиков.',
    newTribe: 'Новое племя',
  },
  zh: {
    tribes: '部落',
    tribeSummary: '拥有自己的帖子、活动和群组的社区。',
    pageSummary: '向关注你的人发布帖子。',
    newTribe: '新建部落',
  },
});
