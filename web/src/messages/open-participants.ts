// Who did something with a message: a list that is loaded when it is first opened.

import type { Dialog } from '../store/dialog.ts';
import type { Message } from '../store/log.ts';
import { openSheet } from '../ui/sheet.tsx';

export type Deed = 'votes' | 'reactions' | 'reads';

export async function openWho(deed: Deed, dialog: Dialog, message: Message) {
  const { who } = await import('./participants.tsx');
  openSheet(who(deed, dialog, message));
}
