// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    importChat: 'Import a chat',
    importSummary: 'Bring a chat’s history from WhatsApp or Telegram.',
    importedAuthor: 'Imported author',
    importedAuthors: 'Imported authors',
  },
  ru: {
    importChat: 'Импорт чата',
    importSummary: 'Перенесите историю чата из WhatsApp или Telegram.',
    importedAuthor: 'Автор из импорта',
    importedAuthors: 'Авторы из импорта',
  },
  zh: {
    importChat: '导入聊天',
    importSummary: '从 WhatsApp 或 Telegram 导入聊天记录。',
    importedAuthor: '导入的作者',
    importedAuthors: '导入的作者',
  },
});
