// English strings for the "Get started" screen. The other languages must match this type.

export const en = {
  getStarted: 'Here are some ways to get started.',
  findPerson: 'Find a person',
  findPersonHint: 'Search by username',
  shareLink: 'Share your invite link',
  shareLinkHint: 'Friends can open it to message you',
  createGroup: 'Create a group',
  createGroupHint: 'Then invite people by link',
  publicChats: 'Browse public chats',
  publicChatsHint: 'Groups and channels open to everyone',
  discover: 'Discover',
  discoverHint: 'Tribes, events and people',
  qrCode: 'QR code of your invite link',
  share: 'Share',
};

export type Strings = typeof en;
