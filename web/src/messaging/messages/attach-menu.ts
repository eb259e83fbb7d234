// The composer's attachment menu.

import { h } from 'preact';
import type { Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { openMenu } from '../../ui/menu.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { isThread } from '../../store/threads.ts';
import { t } from '../../i18n/index.ts';
import { nativeApp } from '../../api/platform.ts';
import { attachItems } from '../../slots/chat.ts';
import { pickFiles, takePhoto } from '../files/pick.ts';

export function attachMenu(event: Event, dialog: Dialog) {
  openMenu(event, t.add, [
    { icon: 'photo', name: t.photoOrVideo, act: () => pickFiles(dialog, false) },
    nativeApp?.takePhoto && { icon: 'camera', name: t.camera, act: () => void takePhoto(dialog) },
    { icon: 'file', name: t.file, act: () => pickFiles(dialog, true) },
    !isEncrypted(dialog.conversation_id) &&
      (!isThread(dialog) || dialog.info?.custom_rights?.rights?.includes('SEND_POLLS')) && {
        icon: 'poll',
        name: t.poll,
        async act() {
          const { NewPoll } = await import('./new-poll.tsx');
          openSheet(() => h(NewPoll, { dialog }));
        },
      },
    {
      icon: 'people',
      name: t.contact,
      act: async () => (await import('../cards/share-contact.tsx')).shareContact(dialog.conversation_id!),
    },
    ...attachItems.all(dialog),
  ]);
}
