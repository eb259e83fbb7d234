// The slots of signing in and out, and of exporting and deleting an account.

import type { VNode } from 'preact';
import { Slot } from '../slot.ts';

/** The steps, such as accepting the terms, that the server requires before a user can connect. */
export const requiredSteps = new Slot();

/** Shows a suspended user their sanction and how to appeal. */
export const suspensionViews = new Slot<[onReinstated: () => void]>();

/** Lets a user who is too young contact support. */
export const supportViews = new Slot();

/** Asks the user to prove who they are, and then calls `retry`. */
export const reauthentications = new Slot<[retry: () => void], Promise<unknown>>();

/** LinkApproval is a feature's part of the sheet that approves a new device. */
export interface LinkApproval {
  field: [label: string, kind: 'digits'];
  below: VNode;
  /** Rejects if the field's value is wrong. */
  check(typed: string): Promise<void>;
  approve(): Promise<void>;
}

/** Links a new device for encryption. `recipient` is its public key. */
export const linkApprovals = new Slot<[recipient: string], Promise<LinkApproval>>();

/** Warnings in the sign-out sheet. It opens once they have loaded, so that the user cannot confirm without them. */
export const signOutWarnings = new Slot<[], Promise<VNode | undefined>>();

/** Runs after the user has confirmed signing out, while the device is still connected. It must not reject. */
export const signOutSteps = new Slot<[], Promise<unknown>>();

/** Saves the server's export together with data that only this device has, and resolves to a summary of that data. */
export const exportWriters = new Slot<
  [name: string, onStatus: (status: string) => void, serverExport: Blob],
  Promise<string>
>();

/** Buttons beside those that export the user's data. */
export const exportButtons = new Slot<[isOnline: boolean]>();

/** Warnings at the top of the sheet that deletes the account. */
export const deletionWarnings = new Slot();

/** Notes at the end of that sheet. */
export const deletionNotes = new Slot();
