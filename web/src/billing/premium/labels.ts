// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    settingsTitle: 'Premium',
  },
  ru: {
    settingsTitle: 'Premium',
  },
  zh: {
    settingsTitle: 'Premium',
  },
});
