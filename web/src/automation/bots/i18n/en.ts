// English strings for bots. The other languages must match this type.

export const en = {
  noAnswer: 'The bot isn’t responding.',
  joinFirst: 'Join this chat to use its buttons.',
  buttons: 'Bot buttons',
  commands: 'Bot commands',
  keyboard: 'Bot keyboard',
  share: 'Share',
  sharePhone: 'Share your phone number?',
  sharePhoneHint: 'The bot’s developer will receive your name and this number.',
  phoneNumber: 'Phone number',
  shareLocation: 'Share your location?',
  shareLocationHint: 'The bot’s developer will receive your exact current location.',

  start: 'Start',
  whatItDoes: 'What can this bot do?',
  thirdParty:
    'Bots are run by independent third parties. A bot’s developer receives your name, username, profile photo and everything you send to it.',
  addToGroup: 'Add to group',
  addToChannel: 'Add to channel as admin',
  readsAll: 'This bot will have access to all new messages.',
  readsCommands: 'This bot will see only commands, replies to it, messages sent via it, and who joins or leaves.',
  adminHint: 'As an admin, this bot can read all new messages, post, delete messages and remove members.',
  notAdded: 'The bot couldn’t be added.',
  disclosed: 'My messages this bot can see',
  disclosedHint: 'The bot’s developer may keep copies of messages, even after you delete them.',
  noneDisclosed: 'This bot can’t see any of your messages in this chat.',

  about: 'Bots are programs that people can chat with. Create one here, then run it with a Telegram Bot API library.',
  disabled: 'Bots are turned off on this server.',
  newBot: 'New bot',
  editBot: 'Edit bot',
  allBots: 'All bots',
  create: 'Create',
  name: 'Name',
  description: 'Description',
  usernameHint: 'Use 5 to 32 letters, digits or underscores, ending in “bot”. You can’t change it later.',
  privacyMode: 'Privacy mode',
  privacyModeHint:
    'In groups, the bot sees only commands and replies to it. To apply a change, add the bot to the group again.',
  inlineMode: 'Inline mode',
  inlineModeHint: 'People can use the bot in any chat by typing its username.',
  openChat: 'Open chat',
  link: 'Link',
  token: 'Token',
  tokenHint: 'Copy the token now: you won’t see it again. Anyone who has it can control your bot.',
  apiAddress: 'API address',
  apiAddressHint: 'In your library, replace https://api.telegram.org with this address. To test the token, run:',
  newToken: 'New token',
  newTokenQuestion: 'Create a new token?',
  newTokenHint: 'The current token will stop working immediately.',
  deleteBot: 'Delete bot',
  deleteQuestion: 'Delete this bot?',
  deleteHint:
    'The bot will leave all chats, and its token will stop working. Messages that it has sent will stay. This can’t be undone.',
};

export type Strings = typeof en;
