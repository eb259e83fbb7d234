// Lazy-loads the sheet that lists a message's voters, reactions or readers.

import type { Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { openSheet } from '../../ui/sheet.tsx';

export type ParticipantKind = 'votes' | 'reactions' | 'reads';

export async function openParticipants(kind: ParticipantKind, dialog: Dialog, message: Message) {
  const { participantsSheet } = await import('./participants.tsx');
  openSheet(participantsSheet(kind, dialog, message));
}
