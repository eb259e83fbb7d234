// The store's slots, for work that needs a feature's code.

import type { KithError } from '@kith/sdk';
import type { Content } from '@kith/sdk/types';
import { Slot } from '../slot.ts';

/** Returns a message's content with a mention for each name that was typed after an @. */
export const mentionResolvers = new Slot<[conversation: number, content: Content], Promise<Content>>();

/** Runs after the server has rejected a queued command and the toast shows why. It can offer a remedy instead. */
export const errorPrompts = new Slot<[error: KithError], Promise<void>>();

/** Calls a method of the encryption engine. */
export const engineCalls = new Slot<[method: string, args: unknown[]], Promise<unknown>>();
