// What can be put into a conversation besides words.

import { h } from 'preact';
import type { Dialog } from '../store/dialog.ts';
import { pick } from '../files/offer.ts';
import { openMenu } from '../look/menu.tsx';
import { openSheet } from '../look/sheet.tsx';
import { t } from '../text/index.ts';

export function addMenu(event: Event, dialog: Dialog) {
  openMenu(event, t.add, [
    { icon: 'photo', name: t.photoOrVideo, act: () => pick(dialog, false) },
    { icon: 'file', name: t.file, act: () => pick(dialog, true) },
    {
      icon: 'poll',
      name: t.poll,
      async act() {
        const { NewPoll } = await import('./newpoll.tsx');
        openSheet(() => h(NewPoll, { dialog }));
      },
    },
    {
      icon: 'place',
      name: t.location,
      async act() {
        const { Start } = await import('../live/start.tsx');
        openSheet(() => h(Start, { dialog }));
      },
    },
  ]);
}
