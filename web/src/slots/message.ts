// The slots of a message's bubble and menu.

import type { MessageStatus } from '@kith/sdk/encryption/engine/api';
import type { Message } from '@kith/sdk/log';
import { Slot } from '../slot.ts';
import type { Dialog } from '../store/dialog.ts';
import type { MenuItem } from '../ui/menu.tsx';

/** Renders a kind of content. A message that no feature renders shows a one-line preview. */
export const messageContents = new Slot<[dialog: Dialog, message: Message]>();

/** Renders a message, post or comment that a model wrote. */
export const generatedContents = new Slot<[conversation: number, message: Message]>();

/** Explains why an encrypted message cannot be read. */
export const undecryptedContents = new Slot<[status: MessageStatus]>();

/** Views between the content and the time, such as a translation. */
export const messageNotes = new Slot<[dialog: Dialog, message: Message]>();

/** Buttons below the reactions. They are hidden until a message request is accepted. */
export const messageButtons = new Slot<[dialog: Dialog, message: Message]>();

/** Returns the click handler for the /commands in a message. */
export const commandHandlers = new Slot<[dialog: Dialog, author?: string], (command: string) => void>();

/** Returns the click handler for the name and avatar of an author who has no account. */
export const authorHandlers = new Slot<[dialog: Dialog, message: Message], () => void>();

type MessageMenuSlot = Slot<[dialog: Dialog, message: Message], MenuItem>;

/** The items of a message's menu, by section from top to bottom. */
export const messageMenuItems: Record<'content' | 'author' | 'safety', MessageMenuSlot> = {
  content: new Slot(),
  author: new Slot(),
  safety: new Slot(),
};
