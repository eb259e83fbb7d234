import { appName } from '../../../store/branding.ts';

export const en = {
  needsConnection: 'You’re offline. This will load when you reconnect.',

  whenBorn: 'When were you born?',
  onlyAgeGroup: 'We ask everyone, and only store your age group and the month it changes.',
  onlyAgeGroupNoCountry:
    'We ask everyone. We only store your age group and the month it changes, not your birthday or country.',
  whereYouLive: 'Country or region',
  runBy: 'If this is a mistake, contact the server admin:',
  lookAgain: 'Check again',
  birthDate: 'Date of birth',
  tooYoung: 'You’re too young to use this server',
  askAgain: (when: string) => `Come back when you’re older. You can’t enter another date until ${when}.`,

  accept: 'Accept',

  takeBack: 'Withdraw',

  terms: 'Terms',
  readTerms: 'Review the terms',
  termsChanged: 'The terms have changed',
  termsSince: (when: string) => `Effective ${when}`,
  noTerms: 'This server hasn’t published any terms.',
  wholeText: 'Read full terms',
  register: 'Third-party services',

  needGuardian: 'Ask a parent for permission',
  needGuardianDescription: `Ask a parent or guardian to enter this code in their ${appName} privacy settings.`,
  codeUntil: (when: string) => `Code expires: ${when}.`,
  newCode: 'Get a new code',
  wasAllowed: 'I have permission',
  yourGuardian: 'Your guardian',
  otherGuardian: 'Change guardian',
  otherGuardianDescription:
    'Your guardian can’t see your messages. If this isn’t your parent or guardian, ask the right adult to take over.',
  allowChild: 'Parental consent',
  childCode: 'Code',
  whoseCode: (name: string) => `This code is from ${name}.`,
  allowChildDescription: 'You won’t see their messages. You can withdraw consent at any time.',
  allow: 'Allow',

  yourConsent: 'Optional data use',
  ledger: 'Consent history',
  ledgerDescription: 'What you agreed to and when',
  agreedTo: (version: number) => `Agreed to version ${version}`,
  withdrawn: 'Withdrawn',
  withdrawnByGuardian: 'Withdrawn by your guardian',
  neverAgreed: 'You haven’t agreed to anything yet.',
  crossBorder: {
    title: 'Allow cross-border transfers?',
    intro: (region: string) =>
      `Your data is stored in this region: ${region}. Some features send data to these services outside it.`,
    optional:
      'A service gets data only when you also turn on its feature. You can keep chatting without this, and withdraw your consent in Settings.',
    data: (data: string) => `Data shared: ${data}`,
    basis: (basis: string) => `Legal basis: ${basis}`,
    privacy: 'Privacy policy',
    allow: 'Allow',
    decline: 'Don’t allow',
  },
  wardPurposes: {
    assistants: {
      name: 'Assistants',
      description: 'Your child can choose to send questions and shared data to an AI model.',
    },
    cross_border: {
      name: 'Cross-border transfers',
      description: 'Your child can choose features that send data outside this server’s region.',
    },
    diagnostics: {
      name: 'Crash and usage reports',
      description: 'Your child can choose to send counts of app errors and screen views.',
    },
    contacts: {
      name: 'Phone contacts',
      description: 'Your child can choose to upload contacts to find people they know.',
    },
    marketing: {
      name: 'News and offers',
      description: 'Your child can choose to get marketing messages from the operator.',
    },
    push: {
      name: 'Notifications',
      description: 'Your child can choose to get notifications through the device maker’s push service.',
    },
    translation: {
      name: 'Translation',
      description: 'Your child can choose to send messages to a translation service.',
    },
    transcription: {
      name: 'Voice to text',
      description: 'Your child can choose to send the audio of voice messages and videos to a transcription service.',
    },
  },
  purposes: {
    assistants: {
      name: 'Assistants',
      description:
        'Sends your questions and the data you share to the AI provider shown in “Ask”. Required to use assistants.',
    },
    cross_border: {
      name: 'Cross-border transfers',
      description:
        'Lets features use services outside this server’s region. Turning this off also turns off those features.',
    },
    diagnostics: {
      name: 'Crash and usage reports',
      description:
        'Sends counts of app starts, errors and screen views to this server. Only totals are stored, without your name or messages.',
    },
    agents: {
      name: 'Connected agents',
      description: 'Lets the AI agents that you connect read the chats you choose. Turning this off disconnects them.',
    },
    improve_assistants: {
      name: 'Help improve assistants',
      description: 'Saves your questions and their answers. Turning this off deletes the saved text.',
    },
    contacts: {
      name: 'Phone contacts',
      description:
        'Finds people you know, and counts numbers anonymously for invite suggestions. Turning this off deletes uploaded contacts.',
    },
    encounters: {
      name: 'Crossed paths',
      description:
        'You and the people you pass see each other a few hours later. Turning this off deletes your crossed paths.',
    },
    interests: {
      name: 'Interests in Nearby',
      description: 'Shows you and people nearby what you have in common. Turning this off deletes your interests.',
    },
    listed_page: {
      name: 'Show your page in search',
      description: 'Lets adults find your page by your name and public bio.',
    },
    browsing_recommendations: {
      name: 'Recommendations from viewing history',
      description:
        'Uses the tribes and posts you viewed to improve your recommendations. Turning this off or clearing your history takes effect immediately.',
    },
    recommendations: {
      name: 'Recommendations',
      description:
        'Suggests people, public tribes, events and posts based on your interests, your choices, and your tribes’ tags and areas. Turning this off deletes your recommendation data.',
    },
    live_location: {
      name: 'Live location',
      description: 'Shares your location with a chat for as long as you choose. Turning this off stops all sharing.',
    },
    nearby: {
      name: 'Area in Nearby',
      description:
        'Shows your area to people nearby for as long as you choose. Turning this off hides you immediately.',
    },
    marketing: { name: 'News and offers', description: 'Marketing messages from the operator, in the app only.' },
    push: {
      name: 'Notifications',
      description: 'Uses your device maker’s push service. Turning this off stops notifications on all your devices.',
    },
    translation: {
      name: 'Translation',
      description: 'Sends messages you select to a translation service, without identifying you.',
    },
    transcription: {
      name: 'Voice to text',
      description:
        'Sends the audio of voice messages and videos you select to a transcription service, without identifying you.',
    },
  },

  deleteAccount: 'Delete account',
  goes: [
    'Your profile, contacts, settings and drafts',
    'Your username and phone number, which become available to others',
    'Your group and channel memberships. Your groups and channels continue, with a new owner if a member qualifies',
  ],
  developerData: [
    'Your contact details',
    'All your apps, with their users, messages and files',
    'Your subscriptions, without a refund',
  ],
  messagesGo: 'All messages, posts and files you sent, for everyone, including in channels',
  messagesStay: 'Your messages are kept without your name',
  stays: [
    'Other people’s messages, replies and photos are kept, as are group photos, stickers that were sent, and your bots’ messages',
    'Any reported content is kept until staff have reviewed it',
    'Any copy made under a legal order is kept until that hold ends',
  ],
  noWayBack: 'Deletion is immediate and can’t be undone. Export any data you want to keep first.',
  backFor: (time: string) => `You have ${time} to change your mind. You can’t use your account during that time.`,
  typeUsername: (username: string) => `Type your username to confirm: ${username}`,
  typeCode: (code: string) => `Type this code to confirm: ${code}`,
  whatIsDeleted: 'What’s deleted',
  whatIsKept: 'What’s kept',
  suspended: 'This account is suspended',
  accountEnds: 'Your account will be deleted',
  accountEndsDescription: (when: string) => `Deletion is scheduled for ${when}. You can cancel until then.`,
  keepAccount: 'Keep my account',
  idle: 'Delete my account if away for',
  idleDescription:
    'Come online at least once in this period to keep your account. You’ll be warned before it’s deleted.',
  idleNever: 'Never',

  yourData: 'Your data',
  yourDataDescription: 'Download a copy of everything this server stores about you.',
  getCopy: 'Export data',
  download: 'Download',
  stopCopy: 'Cancel export',
  copyWaits: (when: string) =>
    `Available from ${when}. If you didn’t request this export, cancel it from any of your devices.`,
  copyReady: (when: string) => `Your export is ready. It’s available until ${when}.`,
  copyAgain: (when: string) => `You recently requested an export. Next available: ${when}.`,
  copyArrives: (size: string) => `Downloading: ${size}`,
  encryptedAdded: 'This device adds its encrypted and secret chats, with their files. The ZIP file isn’t encrypted.',
  encryptedElsewhere: 'To include your encrypted chats, download it on a linked device.',
  encryptedNotAdded: 'The export was saved without your encrypted chats. Download it again to include them.',
  copyBroken: 'The download was interrupted. Try again.',
  copyAsked: 'Was this you?',
  copyAskedDescription: (when: string) =>
    `Another device requested an export of all your chats, contacts and settings. It’s available from ${when}.`,
  itWasMe: 'Yes, it was me',
  notMe: 'No, it wasn’t me',
  copyStopped: 'Export canceled',
  copyStoppedDescription:
    'Someone else may have access to your account. Sign out all other devices to protect your chats.',
  copyTaken: 'Your data was exported',
  copyTakenDescription: (when: string) => `The server admin exported all data stored about you (${when}).`,
};

export type Strings = typeof en;
