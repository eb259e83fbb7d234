// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    settingsTitle: 'My bots',
  },
  ru: {
    settingsTitle: 'Мои боты',
  },
  zh: {
    settingsTitle: '我的机器人',
  },
});
