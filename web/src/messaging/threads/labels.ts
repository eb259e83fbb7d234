// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    threads: 'Threads',
  },
  ru: {
    threads: 'Обсуждения',
  },
  zh: {
    threads: '话题',
  },
});
