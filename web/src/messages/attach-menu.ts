// What can be put into a conversation besides words.

import { h } from 'preact';
import type { Dialog } from '../store/dialog.ts';
import { pick } from '../files/picker.ts';
import { openMenu } from '../ui/menu.tsx';
import { openSheet } from '../ui/sheet.tsx';
import { t } from '../i18n/index.ts';

export function addMenu(event: Event, dialog: Dialog) {
  openMenu(event, t.add, [
    { icon: 'photo', name: t.photoOrVideo, act: () => pick(dialog, false) },
    { icon: 'file', name: t.file, act: () => pick(dialog, true) },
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
        const { Start } = await import('../location/start.tsx');
        openSheet(() => h(Start, { dialog }));
      },
    },
  ]);
}
