// Pure functions for chat folders. See FolderRules in folders.proto for the rules.

import type { FolderRules } from '@kith/sdk/types';
import {
  folderOf,
  hasPosts,
  isAssistant,
  isMuted,
  isSaved,
  isUnread,
  isService,
  type Dialog,
} from '../../store/dialog.ts';

export type ChatType = NonNullable<FolderRules['chat_types']>[number];
type IsContact = (user: string) => boolean;

/** canBeInFolder reports whether a dialog is in the main list or the archive. */
export const canBeInFolder = (d: Dialog) => ['chats', 'archive'].includes(folderOf(d));

/** matches reports whether a dialog is in the folder with the given rules. */
export function matches(rules: FolderRules, d: Dialog, isContact: IsContact): boolean {
  if (!canBeInFolder(d)) return false;
  if (rules.included_ids?.includes(d.conversation_id!)) return true;
  const excluded =
    rules.excluded_ids?.includes(d.conversation_id!) ||
    (rules.exclude_muted && isMuted(d)) ||
    (rules.exclude_read && !isUnread(d)) ||
    (rules.exclude_archived && d.settings?.archived);
  return !excluded && Boolean(rules.chat_types?.includes(typeOf(d, isContact)));
}

function typeOf(d: Dialog, isContact: IsContact): ChatType {
  if (isAssistant(d.peer)) return 'ASSISTANTS';
  if (d.peer) return isContact(d.peer) ? 'CONTACTS' : 'NON_CONTACTS';
  if (isSaved(d) || isService(d)) return 'CONTACTS';
  return hasPosts(d) ? 'CHANNELS' : 'GROUPS';
}
