// English strings for the thread panels.

export const en = {
  comments: 'Comments',
  thread: 'Thread',
  root: 'First message',
  showInChat: 'Show in chat',
  follow: 'Follow thread',
  mute: 'Mute thread',
  unfollow: 'Unfollow thread',
  notifications: {
    FOLLOWING_UNSPECIFIED: 'Thread notifications: not following',
    FOLLOWED: 'Thread notifications: following',
    MUTED: 'Thread notifications: muted',
  },
  unavailable: 'This thread is not available',
  unavailableWhy: 'It was deleted, or you do not have access to it.',
  offline: 'No connection',
  offlineWhy: 'This thread opens as soon as you are back online.',
  commentsOff: 'Comments are turned off.',
  cannotReply: 'You cannot reply in this thread.',
  encryptedNote: 'In an encrypted group, replies also appear in the chat.',
  noThreads: 'No threads yet',
  noThreadsHint: 'Open a message’s menu, and choose Reply in thread.',
  older: 'Show older threads',
};

export type Strings = typeof en;
