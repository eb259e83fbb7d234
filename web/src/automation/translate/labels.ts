// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    translate: 'Translate',
    hideTranscript: 'Hide transcript',
    transcribe: 'Transcribe',
    originalOnly: 'Show original',
  },
  ru: {
    translate: 'Перевести',
    hideTranscript: 'Скрыть расшифровку',
    transcribe: 'Расшифровать',
    originalOnly: 'Показать оригинал',
  },
  zh: {
    translate: '翻译',
    hideTranscript: '隐藏文字',
    transcribe: '转文字',
    originalOnly: '显示原文',
  },
});
