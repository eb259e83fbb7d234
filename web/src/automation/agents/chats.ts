// The chats that a user can share with an agent.

import { isService, type Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { archived, chats, tribes } from '../../store/state.ts';

/** shareableChats returns the user's current chats and tribes, except the encrypted ones. */
export const shareableChats = (): Dialog[] =>
  [...chats.value, ...tribes.value, ...archived.value].filter(
    (d) => !d.former && !isService(d) && !isEncrypted(d.conversation_id),
  );
