// English strings for reports and support. The other languages must match this type.

export const en = {
  kinds: {
    REPORT: 'Report',
    APPEAL: 'Appeal',
    SUPPORT: 'Support request',
    RIGHTS: 'Data request',
    LEGAL: 'Legal order',
    INCIDENT: 'Incident',
  },
  subjects: {
    USER: 'Profile',
    MESSAGE: 'Message',
    POST: 'Post',
    COMMENT: 'Comment',
    ALBUM_ITEM: 'Album photo',
    GROUP: 'Group',
    CHANNEL: 'Channel',
    TRIBE: 'Tribe',
    PAGE: 'Page',
    ROOM: 'Room',
  },
  reasons: {
    RULES: 'Breaks tribe rules',
    SPAM: 'Spam',
    HARASSMENT: 'Harassment',
    HATE: 'Hate speech',
    VIOLENCE: 'Violence',
    SEXUAL: 'Sexual content',
    CHILD_SAFETY: 'Child safety',
    ILLEGAL: 'Illegal content',
    PRIVACY: 'Private information',
    FALSE_AGE: 'Underage or false age',
    SCRAPING: 'Data scraping',
    OTHER: 'Other',
  },
  states: {
    OPEN: 'In review',
    WAITING: 'Waiting for your reply',
    CLOSED: 'Closed',
  },
  results: {
    DISMISS: 'No action taken',
    REMOVE: 'Content removed',
    SANCTION: 'Action taken',
    CORRECT_AGE: 'Date of birth corrected',
    UPHOLD: 'Appeal declined',
    LIFT: 'Appeal accepted',
    ANSWER: 'Answered',
    REFUSE: 'Declined',
    EXPORT: 'Data copy approved',
    CORRECT: 'Data corrected',
    ERASE: 'Account erased',
    RESTRICT: 'Processing restricted',
    RESTORE_ACCESS: 'Access restored',
  },

  // Help and support
  contact: 'Contact support',
  contactHint: 'Ask a question, correct your date of birth, or get a lost account back',
  ownCases: 'Your reports and requests',
  noCases: 'When you report something or contact us, you can follow it here.',
  howCanWeHelp: 'How can we help?',
  supportIntro: 'Support sees only what you write here. Never share your password or sign-in codes.',
  team: 'Support team',
  answerBy: (time: string) => `Answer due by ${time}`,
  extended: 'Deadline extended',
  yourContent: 'Your content',
  unavailable: 'This report or request is no longer available.',
  reportPending: 'Thanks for your report. You’ll see the outcome here.',
  reportResults: {
    DISMISS: 'Your report was closed without action. You can still block anyone you don’t want to hear from.',
    REMOVE: 'Moderators removed the content you reported. Thank you.',
    SANCTION: 'Moderators reviewed your report and took action. Thank you.',
  },

  // Report sheet
  chooseReason: 'What’s the problem? The person you report won’t be told who reported them.',
  details: 'Add details (optional)',
  toStaff: 'Moderators will get a copy of what you report.',
  toTribe:
    'The tribe’s moderators will get a copy, without your name. Reports about the owner, child safety or illegal content also go to this server’s staff.',
  toStaffDecrypted:
    'This chat is end-to-end encrypted. Your device will send moderators a readable copy of this message and its attachments, and of earlier messages if you include them. The rest stays private.',
  includeEarlier: 'Include earlier messages',
  includeEarlierHint: 'Up to 5, including your own',
  alsoBlock: (name: string) => `Also block ${name}`,
  sendReport: 'Send report',
  reportSent: 'Report sent. Follow it in Settings > Help and support.',
};

export type Strings = typeof en;
