import { appName } from '../../../store/branding.ts';

export const en = {
  whenAway: `Get notified about new messages, even when ${appName} is closed.`,
  here: 'Show notifications',
  hereDescription:
    'You agree to delivery through your browser’s push service. It can see when notifications are sent, but can’t read them.',
  unsupported: `Notifications aren’t available in this browser. On iPhone or iPad, add ${appName} to your Home Screen and open it from there.`,
  onlyWhileOpen: `Notifications appear only while ${appName} is open in a tab.`,
  sound: 'Message sound',
  soundDescription: `Play a sound for new messages while ${appName} is open.`,
  offer: 'Get notified about new messages',
  install: `Tap Share, then Add to Home Screen, and open ${appName} from there.`,
  turnOn: 'Turn on',
  notNow: 'Not now',
  denied: 'Notifications are blocked. Allow them in your browser’s site settings.',
  noService: 'Couldn’t reach the push service. It’s unavailable in private windows and some browsers.',
  needsConnection: 'Go online, and turn them on again.',

  allDevices: 'All devices',
  pause: 'Do not disturb',
  pauseDescription: 'Mute everything except security alerts.',
  quiet: 'Quiet hours',
  quietDescription: (zone: string) => `Mute notifications on a daily schedule. Time zone: ${zone}.`,
  from: 'From',
  until: 'Until',

  ofWhat: 'Notify me about',
  types: {
    DIRECT: 'Private chats',
    GROUP: 'Groups',
    CHANNEL: 'Channels',
    TRIBE: 'Posts in tribes',
    PAGE: 'Posts from people I follow',
    THREAD: 'Replies to my posts and comments',
  },
  people: {
    requests: 'Friend requests',
    friends: 'New friends',
    followers: 'New followers and follow requests',
    contacts: `Contacts who join ${appName}`,
  },
  mentions: 'Mentions',
  mentionsDescription: 'Even in muted chats.',
  never:
    'You won’t be notified about message requests or hidden chats. By default, large groups and channels notify you only about mentions.',
  everything: 'Notify me about all messages',
  everythingDescription: 'By default, large chats notify you only about mentions.',

  whatIsShown: 'Notification content',
  previews: {
    PREVIEW_UNSPECIFIED: 'Name and message',
    SENDER: 'Name only',
    NOTHING: 'No name or message',
  },
  sample: 'Preview',
  sampleSender: 'Maya',
  sampleText: 'See you at the harbor!',
  newReply: 'New reply in a thread',
  newMessage: 'New message',
};

export type Strings = typeof en;
