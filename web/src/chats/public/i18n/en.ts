// English strings for public groups and channels. The other languages must match this type.

export const en = {
  title: 'Public chats',
  search: 'Search groups and channels',
  none: 'No public chats yet',
  noneHint: 'To add one, open a group or channel that you own, tap its name, and choose “Make public”.',
  showMore: 'Show more',
  notFound: (name: string) => `No one has the username @${name}`,
  link: 'Public link',
  private: 'Private chat',
  privateHint: 'Only members can read messages',
  makePublic: 'Make public',
  makePublicHint:
    'Anyone on this server will be able to find this chat and read new messages. Earlier messages stay visible only to people who have already joined.',
  renameHint: 'If you change the username, the old link stops working.',
  makePrivate: 'Make private',
  makePrivateAsk: 'Make this chat private?',
  makePrivateHint:
    'The public link will stop working, and someone else can take the username. Current members stay, and new ones need an invitation.',
  noMessages: 'No public messages yet',
};

export type Strings = typeof en;
