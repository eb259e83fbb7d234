// Opens the emoji: they and their names are loaded when they are first needed.

import { h } from 'preact';
import { closeMenu, openMenu, menuPosition } from '../ui/menu.tsx';
import { t } from '../i18n/index.ts';

/** pickEmoji asks for an emoji. For a field it stays open for more, unless one was taken by a key; then the person goes on writing. */
export async function pickEmoji(event: Event, choose: (emoji: string) => void, field?: HTMLElement) {
  const at = menuPosition(event);
  closeMenu();
  const { Picker, prepare } = await import('./emoji/picker.tsx');
  await prepare();
  openMenu(
    at,
    t.emoji,
    [],
    h(Picker, {
      choose(emoji, taken) {
        if (!field || taken instanceof KeyboardEvent || (taken as MouseEvent).detail === 0) closeMenu();
        choose(emoji);
      },
    }),
    field,
  );
}
