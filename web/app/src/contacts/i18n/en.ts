import { formatDecimal } from '../../../../src/i18n/locale.ts';

export const en = {
  sync: 'Sync contacts',
  syncDescription:
    'You agree to upload this phone’s contacts when you open the app. They stay on the server until you delete them here or on this phone.',
  syncing: 'Syncing…',
  synced: (n: number) => (n === 1 ? '1 phone number synced.' : `${formatDecimal(n)} phone numbers synced.`),
  offline: 'Contacts will sync when you’re online.',
  limited: 'Only the contacts that you selected are synced. You can select more in your phone’s settings.',
  callingCode: 'Country code for numbers without one:',
  useCode: 'Use this code',
  openSettings: 'Open settings',
  readFailed: 'Couldn’t read your contacts. Try again later.',
  stoppedBy: {
    permission: 'Sync is off. Allow access to contacts in your phone’s settings, and then turn it on.',
    consent: 'Sync is off because your consent was withdrawn or needs to be renewed.',
  },
};

export type Strings = typeof en;
