// The composer's attachment menu.

import { h } from 'preact';
import type { Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { openMenu, type MenuPosition } from '../../ui/menu.tsx';
import { openSheet } from '../../ui/sheet.tsx';
import { may } from '../../store/permissions.ts';
import { t } from '../../i18n/index.ts';
import { nativeApp } from '../../api/platform.ts';
import { attachItems } from '../../slots/chat.ts';
import { pickFiles, takePhoto } from '../files/pick.ts';

export function attachMenu(at: MenuPosition, dialog: Dialog) {
  const photos = may(dialog, 'send_images');
  const videos = may(dialog, 'send_videos');
  const media = photos && videos ? t.photoOrVideo : photos ? t.photo : t.video;
  openMenu(at, t.add, [
    (photos || videos) && { icon: 'photo', name: media, act: () => pickFiles(dialog, false) },
    photos && nativeApp?.takePhoto && { icon: 'camera', name: t.camera, act: () => void takePhoto(dialog) },
    may(dialog, 'send_files') && { icon: 'file', name: t.file, act: () => pickFiles(dialog, true) },
    !isEncrypted(dialog.conversation_id) &&
      may(dialog, 'send_polls') && {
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
