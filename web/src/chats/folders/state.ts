// The user's chat folders. This file and rules.ts are in the initial bundle.

import type { ChatFolder, ListFoldersResponse } from '@kith/sdk/types';
import { compareDialogs, type Dialog } from '../../store/dialog.ts';
import { userResource } from '../../store/resource.ts';
import { archived, chats, person, sendTimes } from '../../store/state.ts';
import { matches } from './rules.ts';

export const folderList = userResource<ListFoldersResponse>({
  key: 'folders',
  initial: {},
  events: ['FoldersChanged', 'PremiumChanged'],
  fetcher: (call) => call('Folders.List', {}),
  apply: (list) => list,
});

export const isInFolder = ({ rules = {} }: ChatFolder, d: Dialog) =>
  matches(rules, d, (user) => Boolean(person(user).contact_name));

/** chatsIn returns a folder's chats in the order of the chat list. */
export const chatsIn = (folder: ChatFolder) =>
  [...chats.value, ...archived.value]
    .filter((d) => isInFolder(folder, d))
    .sort((a, b) => compareDialogs(a, b, sendTimes.value));

export const loadFolderSheets = () => import('./sheets.tsx');
