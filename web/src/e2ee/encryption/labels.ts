// The texts that this feature adds to other screens.

import { defineLabels } from '../../i18n/index.ts';

export const labels = defineLabels({
  en: {
    settingsTitle: 'Encryption',
    startSecretChat: 'Start secret chat',
    selfDestruct: 'Self-destruct timer',
  },
  ru: {
    settingsTitle: 'Шифрование',
    startSecretChat: 'Начать секретный чат',
    selfDestruct: 'Таймер удаления',
  },
  zh: {
    settingsTitle: '加密',
    startSecretChat: '发起私密聊天',
    selfDestruct: '自毁计时器',
  },
});
