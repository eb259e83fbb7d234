// The composer's attachment menu.

import { h } from 'preact';
import type { Dialog } from '../store/dialog.ts';
import { pickFiles } from '../files/picker.ts';
import { openMenu } from '../ui/menu.tsx';
import { openSheet } from '../ui/sheet.tsx';
import { t } from '../i18n/index.ts';

export function attachMenu(event: Event, dialog: Dialog) {
  openMenu(event, t.add, [
    { icon: 'photo', name: t.photoOrVideo, act: () => pickFiles(dialog, false) },
    { icon: 'file', name: t.file, act: () => pickFiles(dialog, true) },
    {
      icon: 'poll',
      name: t.poll,
      async act() {
        const { NewPoll } = await import('./new-poll.tsx');
        openSheet(() => h(NewPoll, { dialog }));
      },
    },
    {
      icon: 'place',
      name: t.location,
      async act() {
        const { ShareLocation } = await import('../location/start.tsx');
        openSheet(() => h(ShareLocation, { dialog }));
      },
    },
  ]);
}
