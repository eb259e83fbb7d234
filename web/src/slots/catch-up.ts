// The slots of highlights, reminders and questions to an assistant, which chats and tribes both offer.

import type { GrantRequest } from '@kith/sdk/types';
import { Slot } from '../slot.ts';
import type { MenuItem } from '../ui/menu.tsx';

/** The menu item that shows the highlights of a chat or tribe. */
export const highlightsItems = new Slot<[conversation: number], MenuItem>();

/** The menu item that sets a reminder about a message, post or comment. `at` is when it was sent. */
export const reminderItems = new Slot<[conversation: number, seq: number, text?: string, at?: number], MenuItem>();

/** The overview in the Ask section. */
export const askOverviews = new Slot();

export type GrantScope = Omit<GrantRequest, 'assistant' | 'seconds'>;

/** Asks an assistant a question about the content that `grant` covers. */
export const assistantQuestions = new Slot<[grant: GrantScope, question: string], Promise<void>>();
