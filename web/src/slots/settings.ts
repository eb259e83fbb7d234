// The slots of the settings screen.

import type { PrivacyAction } from '@kith/sdk/types';
import type { VNode } from 'preact';
import { Slot } from '../slot.ts';
import type { IconName } from '../ui/icons.tsx';

export interface SettingsPage {
  /** The last part of the page's URL. */
  name: string;
  title: string;
  icon: IconName;
  view: VNode;
  /** A preview beside the page. */
  aside?: VNode;
  /** The current setting, which the menu shows after the title. */
  value?: string;
  /** The number of unread items. */
  badge?: number;
  /** Leaves the page out of the menu. A link still opens it. */
  isHidden?: boolean;
}

/** The pages, by section of the menu from top to bottom. */
export const settingsPages: Record<'security' | 'subscription' | 'tools' | 'support', Slot<[], SettingsPage>> = {
  security: new Slot(),
  subscription: new Slot(),
  tools: new Slot(),
  support: new Slot(),
};

/** Links to other screens, at the top of the menu. */
export const settingsLinks = new Slot();

/** Sections of the Notifications page. */
export const notificationSections = new Slot();

/** Sections of the Storage page. Call `onFreed` after deleting data. */
export const storageSections = new Slot<[onFreed: () => void]>();

/** Sections of the Privacy page. */
export const privacySections = new Slot();

/** Rows of the Privacy page about data that leaves the server. */
export const thirdPartyRows = new Slot();

/** Views below the profile preview on the Privacy page. */
export const privacyPreviewNotes = new Slot();

/** Reports whether a feature that a privacy rule controls is available. Rules for other features are not listed. */
export const privacyRuleUsers = new Slot<[action: PrivacyAction], boolean>();

/** Opens the sheet that changes a privacy rule. */
export const privacyRuleSheets = new Slot<[action: 'SEE_LIVE'], Promise<void>>();
