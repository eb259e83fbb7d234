// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    whatMissed: 'What did I miss?',
    remindMe: 'Remind me',
  },
  ru: {
    whatMissed: 'Что я пропустил(а)?',
    remindMe: 'Напомнить',
  },
  zh: {
    whatMissed: '我错过了什么？',
    remindMe: '提醒我',
  },
});
