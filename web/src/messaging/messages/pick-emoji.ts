// Lazy-loads the emoji picker and its data.

import { h } from 'preact';
import { closeMenu, openMenu, menuPosition } from '../../ui/menu.tsx';
import { t } from '../../i18n/index.ts';

/** pickEmoji opens the emoji picker, which closes after one choice. */
export async function pickEmoji(event: Event, choose: (emoji: string) => void) {
  const at = menuPosition(event);
  closeMenu();
  const { Picker, prepare } = await import('../../components/emoji/picker.tsx');
  await prepare();
  openMenu(
    at,
    t.emoji,
    [],
    h(Picker, {
      choose(emoji) {
        closeMenu();
        choose(emoji);
      },
    }),
  );
}
