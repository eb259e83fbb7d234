export const en = {
  declaredAge: (band: string) => `Declared age: ${band}`,
  bands: {
    AGE_UNKNOWN: 'none, or too young',
    UNDER_14: 'under 14',
    FROM_14_TO_15: '14 or 15',
    FROM_16_TO_17: '16 or 17',
    ADULT: '18 or older',
  },
  minAge: (years: number) => `Minimum age: ${years}`,
  birthDate: 'Verified date of birth',
  birthDateHint: 'Enter the verified date of birth. Only the age group is stored.',
  eraseHint: 'The account and its data are erased as soon as this is approved. This can’t be undone.',
  lostAccount: 'Lost account: user ID, @username, email or phone',
  accountToRestore: 'Account to restore:',
  restoreHint:
    'Make sure that the requester is the owner. Their sign-in method replaces all others on the lost account, including two-step verification.',
};

export type Strings = typeof en;
