// English, and what the other languages must have: their type is this one's.

import { plural } from './plural.ts';

const names = (list: string[]) => (list.length < 3 ? list.join(' and ') : `${list.slice(0, 2).join(', ')} and others`);

export const en = {
  // The frame
  chats: 'Chats',
  people: 'People',
  nearby: 'Nearby',
  shownNearby: 'you are shown',
  settings: 'Settings',
  yourProfile: (name: string) => `${name}, your profile`,
  offline: 'Offline.',
  waiting: plural('en', { one: '# message is waiting.', other: '# messages are waiting.' }),
  notLoaded: 'This page could not be loaded',
  notLoadedWhy: 'Check the connection, then open it again.',
  back: 'Back',
  close: 'Close',
  cancel: 'Cancel',
  save: 'Save',
  more: 'More',
  copy: 'Copy',
  today: 'Today',
  yesterday: 'Yesterday',

  // The list of chats
  archive: 'Archive',
  requests: 'Requests',
  newChat: 'New chat, group or channel',
  search: 'Search',
  searchChats: 'Search chats',
  whichChats: 'Which chats',
  kinds: { all: 'All', unread: 'Unread', people: 'People', groups: 'Groups', channels: 'Channels' },
  noChats: 'No chats yet',
  noChatsYet: 'Write to somebody by their username, or start a group.',
  marks: { VERIFIED: 'verified', STAFF: 'staff', SCAM: 'scam', FAKE: 'fake' },
  nothingFound: 'Nothing found',
  unnamed: 'Unnamed',
  mentioned: 'You are mentioned',
  muted: 'muted',
  unreadWord: 'unread',
  draft: 'Draft:',
  unsent: 'Not sent:',
  nothingSaid: 'No messages yet',
  you: 'You',
  typing: 'typing…',
  areTyping: (list: string[]) => (list.length === 1 ? `${list[0]} is typing` : `${names(list)} are typing`),
  whatToDo: 'What to do with this chat',
  pin: 'Pin',
  unpin: 'Unpin',
  mute: 'Mute',
  unmute: 'Unmute',
  markRead: 'Mark as read',
  markUnread: 'Mark as unread',
  toArchive: 'Archive',
  unarchive: 'Move back to chats',
  clear: 'Delete all messages',
  block: 'Block',
  unblock: 'Unblock',

  // People
  system: 'System',
  deletedAccount: 'Deleted account',
  profileOf: (name: string) => `Profile of ${name}`,

  // A chat
  chooseChat: 'Choose a chat',
  backToChats: 'Back to chats',
  members: plural('en', { one: '# member', other: '# members' }),
  subscribers: plural('en', { one: '# subscriber', other: '# subscribers' }),
  followers: plural('en', { one: '# follower', other: '# followers' }),
  membersThere: (members: number, there: number) => `${en.members(members)}, ${there} online`,
  online: 'online',
  lastSeen: (when: string) => `last seen ${when}`,
  roughly: { ROUGHLY_UNSPECIFIED: '', RECENTLY: 'last seen recently', WITHIN_WEEK: 'last seen within a week', WITHIN_MONTH: 'last seen within a month', LONG_AGO: 'last seen a long time ago' },
  viewed: 'views',
  isOnMap: 'This group is on the map: strangers can find it and join',
  isProtected: 'Protected: messages cannot be forwarded from here',
  deletesAfter: (time: string) => `New messages delete themselves after ${time}`,
  onlyAdmins: 'Only admins can write here',
  onlyTheyWrite: (name: string) => `Only ${name} writes here`,
  pinned: 'Pinned',
  messages: 'Messages',
  newMessages: plural('en', { one: '# new message', other: '# new messages' }),
  toNewest: 'To the newest message',

  // A new chat, group or channel
  newChatTitle: 'New chat',

  // Messages
  message: 'Message',
  send: 'Send',
  sending: 'sending',
  sent: 'sent',
  read: 'read',
  notSent: 'Not sent. Try again',
  tryAgain: 'Try again',
  discard: 'Discard',
  edited: 'edited',
  editing: 'Edit message',
  replyTo: (name: string) => `Reply to ${name}`,
  you_: 'You',
  goToAnswered: 'Go to the message that this answers',
  messageMenu: 'What to do with this message',
  reply: 'Reply',
  edit: 'Edit',
  removeAuthor: 'Remove the author',
  deleteForMe: 'Delete for me',
  deleteForAll: 'Delete for everyone',
  deleteForAllAsk: 'Delete for everyone?',
  deleteForAllSays: 'The message disappears from all devices, and from where it was forwarded. This cannot be undone.',
  deleted: 'Deleted message',
  cannotSee: 'You cannot see this message',
  newer: 'Update Kith to see this',
  forwarded: 'Forwarded',
  forwardedFrom: (name: string) => `Forwarded from ${name}`,
  reacted: (emoji: string, n: number) => `${emoji}, ${n}`,
  reactWith: (emoji: string) => `React with ${emoji}`,
  others: plural('en', { one: '# other', other: '# others' }),

  // Files and polls
  add: 'Add',
  photoOrVideo: 'Photo or video',
  record: 'Record your voice',
  dropHere: 'Drop files here to send them',
  asDocument: 'Send as a document',
  files: 'Files',
  poll: 'Poll',
  anonymousPoll: 'Anonymous poll',
  quiz: 'Quiz',
  anonymousQuiz: 'Anonymous quiz',
  severalAnswers: 'Several answers',
  rightAnswer: 'right answer',
  votes: plural('en', { one: '# vote', other: '# votes' }),
  noVotes: 'No votes yet',
  pollClosed: 'Closed',
  closesAt: (when: string) => `Closes ${when}`,
  closePoll: 'Close poll',

  // Who did something with a message
  who: { votes: 'Who voted for what', reactions: 'Reactions', reads: 'Who has read this' },

  // Emoji
  emoji: 'Emoji',
  moreEmoji: 'More emoji',

  // Several messages
  select: 'Select',
  chosen: plural('en', { one: '# selected', other: '# selected' }),
  delete: 'Delete',
  forward: 'Forward',

  // Pinned messages
  allPinned: (n: number) => `All ${n}`,

  // Messages that are sent later
  sendLater: 'Send later',
  moments: {
    inAnHour: (when: string) => `In an hour, ${when}`,
    tonight: (when: string) => `Tonight, ${when}`,
    tomorrow: (when: string) => `In the morning, ${when}`,
  },
  chooseTime: 'Choose a time',
  scheduled: plural('en', { one: '# scheduled', other: '# scheduled' }),
  mentionWhom: 'Mention whom',

  // What a message is
  photo: 'Photo',
  photoOnce: 'Photo that opens once',
  album: 'Album',
  video: 'Video',
  voice: 'Voice message',
  byteUnits: ['KiB', 'MiB', 'GiB'],
  file: 'File',
  sticker: 'Sticker',
  link: 'Link',
  location: 'Location',
  liveLocation: 'Live location',
  contact: 'Contact',
};

export type Text = typeof en;
