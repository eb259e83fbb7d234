// Saved messages: the user's private chat, which the server creates on first use.

import { call, type KithError } from '../../api/socket.ts';
import { t } from '../../i18n/index.ts';
import { isSaved, type Dialog } from '../../store/dialog.ts';
import { enqueue, lastError } from '../../store/outbox.ts';
import { dialogs } from '../../store/state.ts';

/** savedDialog returns the saved messages chat, or a placeholder with ID 0 if it does not exist yet. */
export const savedDialog = (): Dialog =>
  [...dialogs.value.values()].find(isSaved) ?? { conversation_id: 0, info: { type: 'SAVED' } };

/** openSavedChat returns the chat's ID, and creates the chat if needed. */
export const openSavedChat = async () =>
  savedDialog().conversation_id || (await call('SavedMessages.Open', {})).conversation_id!;

/** withSavedChat calls `act` with the chat's ID, creating the chat if needed. It shows an error if that fails. */
export async function withSavedChat(act: (id: number) => void) {
  try {
    act(await openSavedChat());
  } catch (e) {
    lastError.value = (e as KithError).message;
  }
}

/** saveMessage forwards a message to saved messages, and confirms it in the toast. */
export const saveMessage = (conversation_id: number, seq: number) =>
  withSavedChat((to_conversation_id) =>
    enqueue('Messages.Forward', { conversation_id, seqs: [seq], to_conversation_id }).then(
      () => {
        lastError.value = t.messageSaved;
      },
      () => {}, // The outbox reports the error.
    ),
  );
