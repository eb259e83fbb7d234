// The slots for limits and features that a subscription unlocks.

import { Slot } from '../slot.ts';

/** Says how to raise a limit, such as "max_folders", that the user has reached. */
export const limitHints = new Slot<[limit: string]>();

/** Resolves to whether the user can use a feature. If not, it offers a subscription. */
export const paywalls = new Slot<[feature: 'translation' | 'transcription'], Promise<boolean>>();
