// The slots of the chat list, of a chat's menu, and of the "New chat" sheet.

import { Slot } from '../slot.ts';
import type { Dialog } from '../store/dialog.ts';
import type { MenuItem, MenuPosition } from '../ui/menu.tsx';

/** Buttons in the list's header. */
export const chatListButtons = new Slot();

/** Notices above the list. They are hidden during a search. */
export const chatListNotices = new Slot();

/** What a user without chats sees in place of the list. */
export const chatListPlaceholders = new Slot();

type ChatMenuSlot = Slot<[dialog: Dialog, position: MenuPosition], MenuItem>;

/** The items of a chat's menu, by section from top to bottom. A chat that the user has left has only `former`. */
export const chatMenuItems: Record<'tools' | 'display' | 'safety' | 'former', ChatMenuSlot> = {
  tools: new Slot(),
  display: new Slot(),
  safety: new Slot(),
  former: new Slot(),
};

/** Replaces the confirmation before a kind of chat is cleared or deleted. */
export const clearConfirmations = new Slot<[dialog: Dialog, deleteChat: boolean], Promise<unknown>>();

/** What a user can create besides groups and channels. */
export const createItems = new Slot<[], MenuItem>();
