// English strings for chat folders. The other languages must match this type.

export const en = {
  about: 'Folders appear as tabs above your chats on all your devices.',
  newFolder: 'New folder',
  editFolder: 'Edit folder',
  name: 'Folder name',
  include: 'Include',
  exclude: 'Exclude',
  included_ids: 'Included chats',
  excluded_ids: 'Excluded chats',
  choose: 'Choose',
  done: 'Done',
  CONTACTS: 'Contacts',
  NON_CONTACTS: 'Non-contacts',
  GROUPS: 'Groups',
  CHANNELS: 'Channels',
  ASSISTANTS: 'Assistants',
  exclude_muted: 'Muted',
  exclude_read: 'Read',
  exclude_archived: 'Archived',
  deleteTitle: 'Delete folder?',
  deleteHint: 'The chats in it won’t be deleted.',
  limitReached: 'You’ve reached the folder limit. Delete one to add another.',
  offline: 'Connect to the internet to change folders.',
  chatCount: (n: number) => `${n} ${n === 1 ? 'chat' : 'chats'}`,
  edit: (name: string) => `Edit ${name}`,
  moveUp: (name: string) => `Move ${name} up`,
  moveDown: (name: string) => `Move ${name} down`,
};

export type Strings = typeof en;
