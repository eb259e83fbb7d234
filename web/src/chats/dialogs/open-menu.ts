import type { Dialog } from '../../store/dialog.ts';
import { menuPosition } from '../../ui/menu.tsx';

/** openChatMenu opens a chat's menu, which is not in the initial bundle. */
export function openChatMenu(event: Event, d: Dialog) {
  event.preventDefault();
  const position = menuPosition(event);
  void import('./menu.ts').then((m) => m.chatMenu(position, d));
}
