// Adds a chat to a folder.

import { t } from '../../i18n/index.ts';
import { chatMenuItems } from '../../slots/chat-list.ts';
import { isSecret } from '../../store/encryption.ts';
import { canBeInFolder } from './rules.ts';
import { loadFolderSheets } from './state.ts';

chatMenuItems.tools.add(
  (dialog) =>
    canBeInFolder(dialog) &&
    !isSecret(dialog.conversation_id) && {
      icon: 'folder',
      name: t.addToFolder,
      act: async () => (await loadFolderSheets()).showAddToFolder(dialog),
    },
);
