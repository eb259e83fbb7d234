// Imports a chat from another app, and lets members claim its authors.

import type { Message } from '@kith/sdk/log';
import { createItems } from '../../slots/chat-list.ts';
import { chatBars } from '../../slots/chat.ts';
import { groupContentRows } from '../../slots/details.ts';
import { authorHandlers, messageMenuItems } from '../../slots/message.ts';
import { banners } from '../../slots/shell.ts';
import type { Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { offers } from '../../store/features.ts';
import { hasImport } from '../../store/imports.ts';
import { isThread } from '../../store/threads.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { ImportClaims } from './claims.tsx';
import { loadImportedAuthors, loadImportSheet, openImportedAuthor } from './entry.ts';
import { labels } from './labels.ts';
import { usersMay } from '../../store/message-limits.ts';

/** isClaimable reports whether a message has an imported author whom the user could claim. Threads list no authors. */
const isClaimable = (d: Dialog, { by, body }: Message): boolean =>
  !by &&
  Boolean(body.imported?.author) &&
  d.info?.type === 'GROUP' &&
  !d.visitor &&
  !isThread(d) &&
  usersMay('change_profiles');

const openImport = async (): Promise<void> => (await loadImportSheet()).openImport();

createItems.add(
  () =>
    offers('user_imports') &&
    usersMay('change_profiles') && {
      icon: 'take',
      name: labels.importChat,
      hint: labels.importSummary,
      act: openImport,
    },
);

banners.add(() => hasImport.value && <Lazy load={loadImportSheet} name="ImportBanner" quiet />);

chatBars.add(
  ({ conversation_id: conversation = 0, info }) =>
    info?.type === 'GROUP' &&
    info.role === 'OWNER' &&
    usersMay('change_profiles') &&
    !isEncrypted(conversation) && <ImportClaims key={conversation} conversation={conversation} />,
);

authorHandlers.add(
  (dialog, message) =>
    isClaimable(dialog, message) && (() => void openImportedAuthor(dialog.conversation_id!, message.body.imported!)),
);

messageMenuItems.author.add(
  (dialog, message) =>
    isClaimable(dialog, message) && {
      icon: 'people',
      name: labels.importedAuthor,
      act: () => void openImportedAuthor(dialog.conversation_id!, message.body.imported!),
    },
);

groupContentRows.add(
  (dialog, group) =>
    group.imported &&
    dialog.info?.type === 'GROUP' && (
      <li>
        <button
          class="wide"
          aria-haspopup="dialog"
          onClick={async () => (await loadImportedAuthors()).openAuthors(dialog.conversation_id!)}
        >
          <span class="grow">{labels.importedAuthors}</span>
          <span class="value">
            <Icon name="next" small />
          </span>
        </button>
      </li>
    ),
);
