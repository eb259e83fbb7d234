// The slots of the Tribes tab, of a tribe and of its posts. This module is in the initial bundle.

import type { MeetupItem, PostItem, PostNotice } from '@kith/sdk/types';
import type { VNode } from 'preact';
import { Slot } from '../../slot.ts';
import type { Dialog } from '../../store/dialog.ts';
import type { IconName } from '../../ui/icons.tsx';
import type { Rights } from './common.tsx';
import type { TribeInfo } from './tribe.tsx';

export interface SectionLink {
  /** The section's part of the URL. */
  name: string;
  title: string;
  icon: IconName;
}

export interface Section extends SectionLink {
  view: VNode;
}

/** Links to streams of posts, above the user's tribes. */
export const streamLinks = new Slot<[], SectionLink>();

/** The pane for a route below #/t that is not a tribe, a page or a personal list. */
export const streamPanes = new Slot<[path: readonly string[]]>();

/** Personal lists after "Activity". */
export const personalLists = new Slot<[], Section>();

/** A tribe's tabs after "Posts". */
export const tribeTabs = new Slot<[tribe: TribeInfo], Section>();

/** Upcoming has a tribe's next events, and a function that refetches them. */
export interface Upcoming {
  coming: readonly MeetupItem[];
  renew: () => Promise<void>;
}

/** Views above a tribe's posts, on a screen that has no room for the sidebar. */
export const wallHeaders = new Slot<[upcoming: Upcoming]>();

/** Views at the top of a tribe's sidebar. */
export const tribeSidebars = new Slot<[tribe: number, upcoming: Upcoming]>();

/** Buttons that create a kind of post. */
export const newPostButtons = new Slot<[dialog: Dialog, rights: Rights]>();

/** Renders a kind of post or comment. `whole` is set if the post is open. */
export const postContents = new Slot<[item: PostItem, whole?: boolean, isComment?: boolean]>();

/** Renders what remains of a deleted post. */
export const deletedPostContents = new Slot<[item: PostItem, whole?: boolean]>();

/** Sections between an open post and its comments. */
export const openPostSections = new Slot<[item: PostItem, rights?: Rights]>();

/** Renders a kind of post that was shared in a chat. */
export const sharedPostContents = new Slot<[item: PostItem]>();

/** Renders an activity item about a date of an event. */
export const datedNotices = new Slot<[notice: PostNotice, title: string]>();
