// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    helpTitle: 'Help and support',
  },
  ru: {
    helpTitle: 'Помощь и поддержка',
  },
  zh: {
    helpTitle: '帮助与客服',
  },
});
