// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    staff: 'Staff',
  },
  ru: {
    staff: 'Команда',
  },
  zh: {
    staff: '工作台',
  },
});
