// The slots of users' profiles, and for ways to reach a user.

import { Slot } from '../slot.ts';

export const personSheets = new Slot<[user: string], Promise<void>>();

/** openPerson opens a user's profile sheet. */
export const openPerson = (user: string): Promise<void> | undefined => personSheets.first(user);

/** Blocks a user after confirmation. */
export const blockConfirmations = new Slot<[user: string], Promise<void>>();

/** The first rows of a profile. */
export const profileRows = new Slot<[user: string]>();

/** The rows of a bot's or assistant's profile, in place of those about friends and contacts. */
export const automatedProfileRows = new Slot<[user: string]>();

/** The screen for a link that starts a bot with a parameter. */
export const botLinkScreens = new Slot<[bot: string, parameter: string]>();

/** Opens the safety number for a user. */
export const safetyNumberSheets = new Slot<[user: string], Promise<unknown>>();

/** Answers or declines a call, after a click on its notification. */
export const callAnswers = new Slot<
  [answer: boolean, conversation: number, call: number, video: boolean],
  Promise<void>
>();
