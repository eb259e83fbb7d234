// The slots of the app's frame: startup, navigation and whole screens.

import type { VNode } from 'preact';
import type { Route } from '../route.ts';
import { Slot } from '../slot.ts';
import type { Dialog } from '../store/dialog.ts';
import { dialogs } from '../store/state.ts';

/** Runs a page that replaces the messenger, such as the developer portal. */
export const standalonePages = new Slot<[], Promise<unknown>>();

/** Runs once a user is signed in and their cached state has loaded. */
export const sessionStarts = new Slot<[], void>();

/** Runs right after the first render. */
export const firstRenders = new Slot<[], void>();

export interface Screen {
  view: VNode;
  /** The name of the tab that is marked as current. */
  tab: string;
  /** The frame's CSS classes. The default is "chat": a list beside a main pane. */
  layout?: string;
}

/** The screen for a route. The chat list is shown if there is none. */
export const screens = new Slot<[route: Route], Screen>();

/** The NavTabs between Chats and Settings. */
export const tabs = new Slot<[currentTab: string]>();

/** A count that is added to the badge of the Settings tab. */
export const settingsBadges = new Slot<[], number>();

/** Bars above every screen. */
export const banners = new Slot();

/** Views above the screen, such as a sheet that a link opens. */
export const overlays = new Slot<[route: Route]>();

/** The pane beside the chat list, for a route that is not one of the user's chats. */
export const routePanes = new Slot<[route: Route]>();

/** Replaces the chat screen for a kind of chat. `seq` is the linked message. */
export const chatScreens = new Slot<[dialog: Dialog, seq?: number]>();

/** The side panel of a chat. */
export const chatPanels = new Slot<[route: Extract<Route, { at: 'chat' }>]>();

/** dialogWithPanels returns a chat's dialog, unless the chat is one that has no details or other lists. */
export function dialogWithPanels(conversation: number): Dialog | undefined {
  const dialog = dialogs.value.get(conversation);
  return dialog?.former || dialog?.info?.type === 'TRIBE' ? undefined : dialog;
}
