// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    settingsTitle: 'Assistants',
    highlights: 'Highlights and reminders',
    addAssistant: 'Add an assistant',
  },
  ru: {
    settingsTitle: 'Ассистенты',
    highlights: 'Главное и напоминания',
    addAssistant: 'Добавить ассистента',
  },
  zh: {
    settingsTitle: '助手',
    highlights: '未读摘要和提醒',
    addAssistant: '添加助手',
  },
});
