// The slots that the Kith app in web/app fills. In a browser, they are empty.

import { Slot } from '../slot.ts';

/** Views at the bottom of the sign-in screen. */
export const signInExtras = new Slot();

/** ActionRows in the "New chat" sheet. */
export const newChatExtras = new Slot();

/** Settings in the sheet that imports contacts. */
export const contactsExtras = new Slot();

/** Settings above the list of encounters. */
export const encountersExtras = new Slot();
