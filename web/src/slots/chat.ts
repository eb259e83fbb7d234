// The slots of the chat screen, from top to bottom, and of its composer.

import type { GroupActivity } from '@kith/sdk/types';
import type { Stream } from '@kith/sdk';
import type { Message } from '@kith/sdk/log';
import type { RefObject, VNode } from 'preact';
import type { Dialog } from '../store/dialog.ts';
import type { MenuItem } from '../ui/menu.tsx';
import { Slot } from '../slot.ts';

/** Buttons in the header. */
export const chatButtons = new Slot<[dialog: Dialog]>();

/** Bars with an action, directly below the header. */
export const chatBars = new Slot<[dialog: Dialog]>();

/** Notices directly above the messages. */
export const chatNotices = new Slot<[dialog: Dialog]>();

/** The first rows of a chat that has no messages yet. */
export const chatIntros = new Slot<[dialog: Dialog]>();

/** The last row of a chat that has no messages yet, which suggests how to start. */
export const firstSteps = new Slot<[dialog: Dialog]>();

/** Renders consecutive changes to a group, such as joins, between its messages. */
export const activityRows = new Slot<[dialog: Dialog, changes: GroupActivity[]]>();

/** Rows below the "New messages" divider. `after` is the seq of the last message that was read. */
export const unreadRows = new Slot<[dialog: Dialog, after: number, count: number]>();

/** Renders a message that is being streamed, after the latest message. */
export const streamRows = new Slot<[dialog: Dialog, stream: Stream]>();

/** Rows after the latest message. */
export const lastRows = new Slot<[dialog: Dialog, messages: readonly Message[]]>();

/** Notices between the messages and the composer. */
export const composerNotices = new Slot<[dialog: Dialog]>();

/** Replaces the composer. */
export const composerReplacements = new Slot<[dialog: Dialog]>();

/** Replaces the composer while a sanction keeps the user from writing. */
export const limitedNotices = new Slot();

/** Panels above the field, for the text of a new message. Chats with assistants have none. */
export const composerPanels = new Slot<[dialog: Dialog, text: string]>();

/** Buttons beside the field. They are hidden during an edit. */
export const composerButtons = new Slot<[dialog: Dialog, field: RefObject<HTMLTextAreaElement | null>]>();

/** The last items of the attachment menu. */
export const attachItems = new Slot<[dialog: Dialog], MenuItem>();

export interface PickerTab {
  name: string;
  title: string;
  view: VNode;
}

/** The last tabs of the emoji panel. */
export const pickerTabs = new Slot<[conversation: number], PickerTab>();

/** Runs when the user sends an animated image of which the device may keep a copy. */
export const animationSends = new Slot<[file: File], Promise<unknown>>();
