// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    myEventsTitle: 'My events',
    tabTitle: 'Events',
    newEvent: 'New event',
  },
  ru: {
    myEventsTitle: 'Мои мероприятия',
    tabTitle: 'Мероприятия',
    newEvent: 'Новое мероприятие',
  },
  zh: {
    myEventsTitle: '我的活动',
    tabTitle: '活动',
    newEvent: '新建活动',
  },
});
