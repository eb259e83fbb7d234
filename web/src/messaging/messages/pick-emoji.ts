// Lazy-loads the emoji picker and its data.

import { h } from 'preact';
import { closeMenu, openMenu, menuPosition } from '../../ui/menu.tsx';
import { t } from '../../i18n/index.ts';

/**
 * pickEmoji opens the emoji picker. If `field` is set, the picker stays open after clicks, while a
 * keyboard selection closes it and refocuses the field.
 */
export async function pickEmoji(event: Event, choose: (emoji: string) => void, field?: HTMLElement) {
  const at = menuPosition(event);
  closeMenu();
  const { Picker, prepare } = await import('../../components/emoji/picker.tsx');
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
