// The slots of a chat's details, and of a group's members and settings.

import type { GetGroupResponse, GroupMember } from '@kith/sdk/types';
import { Slot } from '../slot.ts';
import type { Dialog } from '../store/dialog.ts';

/** Replaces the details for a kind of chat. */
export const detailsPages = new Slot<[dialog: Dialog]>();

/** Buttons below the profile card. */
export const detailsButtons = new Slot<[dialog: Dialog]>();

/** The first rows of a direct chat, group or channel. */
export const detailsNotes = new Slot<[dialog: Dialog]>();

/** Replaces the settings for a kind of direct chat. */
export const directChatSettings = new Slot<[dialog: Dialog]>();

/** A group's rows after "Shared media". */
export const groupContentRows = new Slot<[dialog: Dialog, group: GetGroupResponse]>();

/** A group's rows after its links, for other ways to find it. */
export const groupAccessRows = new Slot<[dialog: Dialog, group: GetGroupResponse]>();

/** The buttons that invite people to a group. */
export const inviteButtons = new Slot<[dialog: Dialog]>();

/** Rows that add a kind of member. They are shown to a user who may invite. */
export const addMemberRows = new Slot<[conversation: number, members: readonly GroupMember[]]>();

/** Asks before a kind of member becomes an admin, and then calls `appoint`. */
export const adminConfirmations = new Slot<[user: string, appoint: () => void], Promise<unknown>>();

/** Sections of a channel's settings. */
export const channelSettings = new Slot<[conversation: number]>();
