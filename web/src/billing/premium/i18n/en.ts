export const en = {
  active: 'You have Premium',
  inactive: 'You don’t have Premium',
  notForSale: 'Premium can’t be purchased in this app.',
  perMonth: (price: string) => `${price} per month`,
  perYear: (price: string) => `${price} per year`,
  terms: 'Renews automatically. Cancel anytime.',
  pastDue: 'Your last payment failed. Subscribe again to use another card.',
  renewsOn: (date: string) => `Renews on ${date}`,
  endsOn: (date: string) => `Ends on ${date}`,
  subscribe: 'Subscribe',
  resume: 'Resume',
  cancel: 'Cancel subscription',
  cancelQuestion: 'Cancel your subscription?',
  cancelHint: 'You keep Premium for the time you’ve paid for. Nothing is deleted when it ends.',
  endsWithAccount:
    'Your Premium subscription ends, and you won’t be charged again. Time you’ve already paid for isn’t refunded.',
  lostWithAccount: 'Your Premium ends. The time that’s left isn’t refunded.',
  stopRenewing: 'Stop renewing',
  included: 'What’s included',
  insteadOf: (premium: string, standard: string) => `${premium} instead of ${standard}`,
  raises: (standard: string, premium: string) => `Premium raises your limit from ${standard} to ${premium}.`,
  limitReached: 'Limit reached',
  required: 'This feature is part of Premium.',
  learnMore: 'About Premium',
  features: {
    noAds: {
      name: 'No ads',
      hint: 'No sponsored messages in channels',
    },
    translation: {
      name: 'Automatic translation',
      hint: 'Translate entire chats as you read',
    },
    transcription: {
      name: 'Voice to text',
      hint: 'Transcribe voice messages and videos',
    },
  },
  limits: {
    max_bots: 'Bots',
    max_pinned_dialogs: 'Pinned chats',
    max_file_bytes: 'File size',
    file_quota_bytes: 'Storage',
    max_folders: 'Folders',
    max_bio_chars: 'Characters in your bio',
    translated_chars_per_day: 'Translated characters per day',
  } as Record<string, string>,
};

export type Strings = typeof en;
