// English, for the screens about a person's rights. The type of the other languages is this one's.

export const en = {
  needsConnection: 'You are offline. The server shows this when it can be reached.',

  whenBorn: 'When were you born?',
  onlyAgeGroup: 'This server asks everybody. It keeps only your age group, not the date.',
  onlyAgeGroupNoCountry: 'This server asks everybody. It keeps only your age group, neither the date nor the country.',
  whereYouLive: 'Where do you live?',
  runBy: 'If this is a mistake, ask whoever runs this server:',
  frozen: 'Your age is being checked',
  frozenSays: (when: string) =>
    `People who know you say that you are too young for this server. Whoever runs it will check your age. Without a decision, your account opens again by itself: ${when}.`,
  lookAgain: 'Look again',
  birthDate: 'Date of birth',
  tooYoung: 'You are too young for this server',
  askAgain: (when: string) => `Come back when you are older. Until ${when} it takes no other date.`,

  accept: 'Accept',

  takeBack: 'Take back',

  terms: 'Terms',
  readTerms: 'Before you begin',
  termsChanged: 'This has changed',
  termsSince: (when: string) => `Since ${when}`,
  noTerms: 'This server has no text about it.',
  wholeText: 'Read the whole text',
  register: 'Who else gets data',

  needGuardian: 'An adult has to allow this',
  needGuardianSays: 'Give this code to a parent or guardian. They enter it in Kith, under Privacy.',
  codeUntil: (when: string) => `It is good until ${when}.`,
  newCode: 'Replace this code',
  wasAllowed: 'They have allowed it',
  yourGuardian: 'Your guardian',
  otherGuardian: 'Ask another adult',
  otherGuardianSays:
    'They never see what you write. If this is not your parent or guardian, ask the right adult: they then take this place.',
  allowChild: 'Allow a child to use Kith',
  childCode: 'Code',
  whoseCode: (name: string) => `This code is from ${name}.`,
  allowChildSays: 'You never see what they write. You can take this back at any time.',
  allow: 'Allow',

  yourConsent: 'Only if you agree',
  ledger: 'What you have agreed to',
  ledgerSays: 'Each time, with the version of the text',
  agreedTo: (version: number) => `Agreed to version ${version}`,
  withdrawn: 'Withdrawn',
  withdrawnByGuardian: 'Withdrawn by your guardian',
  neverAgreed: 'You have not agreed to anything yet.',
  wardPurposes: {
    assistants: {
      name: 'Assistants',
      says: 'To send their questions, and what they let an assistant read, to its model, if they agree, too.',
    },
    contacts: { name: 'Contacts on their phone', says: 'To show them who is here, if they agree, too.' },
    push: {
      name: 'Notifications on their devices',
      says: 'To tell them of messages, through the service of the device’s maker, if they agree, too.',
    },
    translation: {
      name: 'Translation',
      says: 'To send the text of messages that they choose to a translator, if they agree, too.',
    },
    transcription: {
      name: 'Voice to text',
      says: 'To send voice messages that they choose to a service that writes them down, if they agree, too.',
    },
  },
  purposes: {
    assistants: {
      name: 'Assistants',
      says: 'To send your questions, and what you let an assistant read, to its model. The section “Ask” says who runs it. If this is off, assistants do not answer you.',
    },
    improve_assistants: {
      name: 'Your texts, to improve assistants',
      says: 'To keep your questions and the answers in the record. If this is off, these texts are deleted.',
    },
    contacts: {
      name: 'Your phone’s contacts',
      says: 'To show you who of them is here. If this is off, they are deleted.',
    },
    encounters: {
      name: 'Whom your phone meets',
      says: 'To tell you and them, hours later, that your phones were next to each other. If this is off, your encounters are deleted.',
    },
    interests: {
      name: 'Your interests, for people nearby',
      says: 'To show you and them which interests you share. If this is off, your interests are deleted.',
    },
    listed_page: {
      name: 'Your page, for strangers to find',
      says: 'To let adults find it by your name, and by what everybody can read about you. If this is off, nobody finds it so.',
    },
    recommendations: {
      name: 'Recommendations',
      says: 'To recommend public tribes, events and posts, by the tags and areas of your tribes and by your interests. If this is off, what was kept for them is deleted.',
    },
    live_location: {
      name: 'Your live location',
      says: 'To show those in a chat where you are, for as long as you choose. If this is off, every live location of yours ends at once.',
    },
    nearby: {
      name: 'Your area, for people nearby',
      says: 'To show them in which area you are, for as long as you choose. If this is off, you are hidden at once.',
    },
    push: {
      name: 'Notifications',
      says: 'To send them to your devices, through the service of their maker. If this is off, none of your devices gets any.',
    },
    translation: {
      name: 'Translation',
      says: 'To send the text of messages that you choose to a translator, without saying who you are. If this is off, nothing is sent.',
    },
    transcription: {
      name: 'Voice to text',
      says: 'To send voice messages that you choose to a service that writes them down, without saying who you are. If this is off, nothing is sent.',
    },
  },

  deleteAccount: 'Delete account',
  goes: [
    'Your profile, contacts, settings and drafts',
    'Your username and phone number: others can have them',
    'Your place in groups and channels. Groups of yours get another owner. A channel of yours ends, unless it has an admin',
  ],
  messagesGo: 'All messages that you have sent, also for others',
  messagesStay: 'Your messages stay, without your name',
  stays: ['What others have written stays'],
  noWayBack: 'It happens at once, and nobody can bring it back. To keep something, get a copy first.',
  backFor: (time: string) => `You can take it back for ${time}. Until then you cannot use your account.`,
  typeYourId: (id: string) => `Type your user id to confirm: ${id}`,
  suspended: 'This account is suspended',
  accountEnds: 'You have deleted your account',
  accountEndsSays: (when: string) => `Everything is deleted then: ${when}. Until then you can keep it.`,
  keepAccount: 'Keep my account',
  idle: 'Delete my account if I stay away',
  idleSays: 'It is deleted as if you had done it yourself. You can always come back before that.',
  idleNever: 'Never',

  yourData: 'Your data',
  yourDataSays: 'Everything that this server knows about you, in files that you can open.',
  getCopy: 'Get a copy',
  download: 'Download',
  stopCopy: 'Stop',
  copyWaits: (when: string) =>
    `Ready: ${when}. Until then you can stop it on any of your devices, in case somebody else has asked for it.`,
  copyReady: (when: string) => `Your copy is ready. You can download it until then: ${when}.`,
  copyAgain: (when: string) => `You have asked for a copy lately. You can ask again: ${when}.`,
  copyArrives: (size: string) => `Downloading: ${size}`,
  copyBroken: 'The download was interrupted. Try again.',
  copyAsked: 'Was this you?',
  copyAskedSays: (when: string) =>
    `Another of your devices has asked for a copy of everything: your chats, contacts and settings. Ready: ${when}.`,
  itWasMe: 'Yes, it was me',
  notMe: 'That was not me',
  copyStopped: 'The copy was stopped',
  copyStoppedSays:
    'Somebody else may be signed in as you. Sign out all other devices, so that they cannot read your chats.',
  copyTaken: 'The operator has a copy of your data',
  copyTakenSays: (when: string) =>
    `Whoever runs this server has made a copy of everything that it stores about you: ${when}.`,
};

export type Strings = typeof en;
