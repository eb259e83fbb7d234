// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    streams: { feed: 'Feed', discover: 'Discover', recommended: 'For you' },
  },
  ru: {
    streams: { feed: 'Лента', discover: 'Поиск', recommended: 'Для вас' },
  },
  zh: {
    streams: { feed: '动态', discover: '发现', recommended: '推荐' },
  },
});
