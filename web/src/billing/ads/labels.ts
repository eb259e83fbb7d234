// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    settingsTitle: 'My ads',
  },
  ru: {
    settingsTitle: 'Моя реклама',
  },
  zh: {
    settingsTitle: '我的广告',
  },
});
