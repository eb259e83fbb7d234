// The slot for the screen on which a user follows one of their cases.

import { Slot } from '../../slot.ts';

export const ownCaseSheets = new Slot<[id?: number], Promise<unknown>>();

/** openOwnCase shows one of the user's reports or requests. Without an ID, it starts a support chat. */
export const openOwnCase = (id?: number): void => void ownCaseSheets.first(id);
