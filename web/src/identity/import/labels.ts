// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    importData: 'Import data',
  },
  ru: {
    importData: 'Импорт данных',
  },
  zh: {
    importData: '导入数据',
  },
});
