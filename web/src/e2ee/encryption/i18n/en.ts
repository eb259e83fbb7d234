// English strings for the encryption screens. They define the type that every translation must match.

import { plural } from '../../../i18n/plural.ts';

const messageCount = plural('en', { one: '# message', other: '# messages' });
const fileCount = plural('en', { one: '# file', other: '# files' });

export const en = {
  // Chats
  encryption: 'End-to-end encryption',
  encryptedFacts: [
    'Only the people in this chat can read its messages',
    'Messages stay on your devices. The server erases them after delivery',
    'A new device gets earlier messages from your other device or your backup',
  ],
  secretFacts: [
    'End-to-end encrypted',
    'Stored on only two devices: this one and theirs',
    'Messages can self-destruct',
    'Messages can’t be forwarded',
  ],
  unavailable:
    'The server can’t read this chat, so polls, pins, scheduling, link previews, translation and assistants don’t work here.',
  formerGroup: 'You’re no longer in this group. Its history stays on this device.',
  formerDirect: 'The server no longer has this chat. Its history stays on this device.',
  continueChat: 'Continue chat',
  joinAgain: 'Join again',
  deleteFormerDescription: 'Its messages and files will be deleted. The server has no copy, so this can’t be undone.',
  storage: {
    title: 'Files in encrypted chats',
    description:
      'The server deletes them after a while, so this device downloads them when they arrive, and keeps them.',
    all: 'All chats',
    files: fileCount,
    waiting: 'Waiting to download',
    free: 'Delete',
    freeAsk: (size: string) => `Delete ${size} of files from this device?`,
    freeDescription:
      'Messages stay. A file that has expired on the server will be lost, unless another device or your backup has it.',
    full: 'Storage is full',
    fullDescription:
      'New files aren’t saved on this device, and will be lost when the server deletes them. Delete files here, or free up space on your device.',
    fullPrompt: 'Storage is full. New files in encrypted chats aren’t being saved.',
    notPersistent: 'Your browser may delete this history',
    notPersistentDescription:
      'It can do so if space runs low or you don’t visit for a while. Turn on backup, or add this app to your home screen.',
    askAgain: 'Protect',
    refused: 'Your browser didn’t agree to keep the history.',
  },
  openOrdinaryChat: 'Open ordinary chat',
  waits: {
    pending: (name: string) => `Waiting for ${name} to join. Your messages will be sent when they do.`,
    needs_request: (name: string) =>
      `${name} hasn’t received this invitation. Send them an ordinary message first. This chat starts when they accept or reply.`,
    no_device: (name: string) =>
      `${name} has no device set up for encryption. Your messages will be sent when they do.`,
    mailbox_full: (name: string) => `${name} can’t receive more messages right now. Yours will be sent later.`,
  },
  undecrypted: {
    waiting: 'Waiting for this message. This may take a while.',
    before_link: 'Sent before this device was linked',
    invalid: 'This message couldn’t be verified',
  },
  verifyMembers: 'To compare safety numbers, open a member’s profile.',
  newMembers: plural('en', {
    one: '# new member has access to your messages:',
    other: '# new members have access to your messages:',
  }),
  unnamed: 'Unnamed account',
  formerMembers: 'No longer in the group, but had access to your messages:',
  acknowledge: 'OK',
  notEncrypted: 'This chat should be end-to-end encrypted, but the server isn’t encrypting it. Nothing will be sent.',
  allowUnencrypted: 'Use without encryption',
  allowUnencryptedAsk: 'Use this chat without encryption?',
  allowUnencryptedDescription: 'The server will be able to read everything that you send here. This can’t be undone.',
  startAnother: 'Start another secret chat?',
  startAnotherDescription: 'You already have a secret chat with this person on this device.',
  start: 'Start',
  ended: 'This secret chat has ended.',
  secretChatsOff: 'Secret chats are turned off on this server. You can still read this one.',
  timerDescription: 'Deletes new messages on both devices after they’re read',
  timerIs: (time: string) => `New messages self-destruct ${time} after they’re read`,
  off: 'Off',
  clearDescription: (name: string) => `All messages will be deleted for you and ${name}. This can’t be undone.`,
  endHereDescription: 'The chat and its messages will be deleted from this device. This can’t be undone.',
  endDescription: (name: string) =>
    `The chat and its messages will be deleted for you and ${name}. This can’t be undone.`,
  locked: 'Link this device to read and send encrypted messages.',
  unsupported:
    'Encryption isn’t available. It needs an HTTPS address and a recent browser, and the server must allow it.',
  starting: 'Setting up encryption…',
  saveKeyPrompt: 'Save your recovery key, so you can use encrypted chats on a new device.',

  // Safety numbers
  safetyNumber: 'Safety number',
  safetyDescription: (name: string) =>
    `Compare this number with the one on ${name}’s device, in person or on a call. If they match, no one else can read your messages.`,
  safetyCode: 'QR code of the safety number',
  noSafetyNumber: (name: string) => `${name} hasn’t set up encryption yet.`,
  trust: { verified: 'Verified', unverified: 'Not verified', changed: 'Changed' },
  markVerified: 'Mark as verified',
  clearVerified: 'Clear verification',
  changed: (name: string) => `Your safety number with ${name} has changed.`,
  changedDescription:
    'They may have reset their keys, or someone may be impersonating them. Your messages wait until you accept.',
  accept: 'Accept',
  verify: 'Verify',
  scanMatches: 'The code that you scanned matches.',
  scanDiffers: 'The code that you scanned doesn’t match. Don’t send anything private.',

  // Settings
  beta: 'Beta',
  about:
    'Only you and the people you write to can read encrypted chats. This feature hasn’t had an independent security audit yet.',
  recoveryKey: 'Recovery key',
  recoveryKeyDescription: 'Unlocks encrypted chats, your backup and Passport on a new device',
  notSaved: 'Not saved yet',
  show: 'Show',
  keepKey:
    'Store this key somewhere safe, such as a password manager, and never share it. If you lose both the key and your devices, no one can recover your backup or Passport.',
  keySaved: 'I’ve saved it',
  linkDevice: 'Link this device',
  enterKey: 'Enter recovery key',
  enterKeyDescription: 'It starts with AGE-SECRET-KEY. You can find it in Settings > Encryption on a linked device.',
  useDevice: 'Use another device',
  useDeviceDescription: 'Scan a QR code with a device that is already linked',
  scanDescription: 'Scan this code with the camera of a linked device, or open the link there.',
  linkCode: 'QR code for linking this device',
  confirmationCode: 'Confirmation code',
  approve: 'Link a new device?',
  approveDescription:
    'The new device will get your recovery key, and can read your encrypted chats, backup and Passport. Continue only if it’s your own device, and it’s in front of you.',
  wrongCode: 'That isn’t the code on the new device',
  typeCode: 'Enter the confirmation code that the new device shows.',
  link: 'Link device',
  approved: 'The new device will be linked in a moment.',
  linked: 'Device linked',
  linkedWithBackup:
    'Your messages are being restored from the backup. To get any that are newer, open Settings > Encryption on another linked device, and choose Transfer message history.',
  linkedWithoutBackup:
    'To see earlier messages here, open Settings > Encryption on another linked device, and choose Transfer message history.',
  transferHistory: 'Transfer message history',
  transferRowHint: 'To the device that you linked last',
  transferHint: 'With files, but without secret chats and disappearing messages',
  transferDescription:
    'Your encrypted chats and their files will be copied to your newly linked device, except secret chats and disappearing messages. The server can’t read them, and deletes them after the transfer or after a week.',
  transfer: 'Transfer',
  transferring: (share: number) => `Transferring… ${Math.floor(100 * share)}%`,
  transferred: 'Open the app on your new device within a week to finish the transfer.',
  keepOpen: 'Keep this tab open until your messages appear there.',
  historyNotRestored: 'Couldn’t restore your messages. Reload the page to try again.',
  cannotApprove: 'Open this link on a device that is already linked.',
  reset: 'Reset encryption keys',
  resetHint: 'If your recovery key is lost or stolen',
  resetDescription:
    'Your backup and Passport documents will be deleted, and your secret chats will end. You’ll get a new recovery key, and will need to link your other devices again. Your contacts will see that your safety number has changed.',
  resetAction: 'Reset',
  failed: 'Something went wrong. Check your connection and try again.',

  // Backup
  backup: 'Chat backup',
  backUp: 'Back up encrypted chats',
  backUpDescription:
    'Daily, with files, encrypted with your recovery key. Secret chats and disappearing messages aren’t included.',
  keepFor: 'Keep backup for',
  keepForDescription: 'Counted from the last backup',
  untilDeleted: 'Until deleted',
  lastBackup: 'Last backup',
  noBackup: 'No backup yet',
  backingUp: (share: number) => `Backing up… ${Math.floor(100 * share)}%`,
  backUpNow: 'Back up now',
  restoreBackup: 'Restore from backup',
  restore: 'Restore',
  restoreDescription: 'Add the backup’s messages and files to this device',
  restoring: 'Restoring…',
  restored: plural('en', { one: '# message restored', other: '# messages restored' }),
  restoredFiles: plural('en', { one: '# file restored', other: '# files restored' }),
  restoreDamaged: 'Some of the history is damaged and couldn’t be restored.',
  restoreFull: 'This device has no room for the remaining files.',
  backupDamaged:
    'Part of your backup is damaged. The rest can be restored. To repair it, back up on a device that has all your messages and files.',
  backupProblems: {
    quota:
      'The backup is incomplete, because your storage on the server is full. Messages are saved before files. Delete some files, then back up again.',
    limit: 'The backup is incomplete because of the daily upload limit. The next backup continues it.',
  },
  transferProblems: {
    quota: 'Some files weren’t transferred, because your storage on the server is full.',
    limit: 'The daily upload limit was reached. Open the app on both devices tomorrow to transfer the rest.',
  },
  historyNotSent: 'Couldn’t transfer your messages.',
  checkingBackup: 'Checking your backup…',
  notChecked: 'Couldn’t check your backup. This device may have the only copy of your encrypted messages.',
  notInBackup: (messages: number, files: number) => {
    const counts = [messages && messageCount(messages), files && fileCount(files)].filter(Boolean).join(' and ');
    return `${counts} in encrypted chats ${messages + files === 1 ? 'isn’t' : 'aren’t'} backed up. This device may have the only copy.`;
  },
  secretOnlyHere: 'Your secret chats will be erased. They’re never backed up, but you can export them.',
  backupNeedsKey: 'Save your recovery key first. Without it or another linked device, you can’t open your backup.',
  backedUp: 'Your backup is up to date.',
  allInBackup: 'Your chats are in your backup, except disappearing messages.',
  deletionErasesChats:
    'Your encrypted and secret chats will be erased from your devices, and your backup will be deleted. Export them to keep a copy.',
  exportChats: 'Export encrypted chats',
  export: 'Export',
  exportDescription: 'Save this device’s encrypted and secret chats, with files, as a ZIP file that isn’t encrypted',
  exporting: (count: number) => `Exporting encrypted messages: ${count}`,
  exported: plural('en', {
    one: '# encrypted message exported. The ZIP file isn’t encrypted.',
    other: '# encrypted messages exported. The ZIP file isn’t encrypted.',
  }),
  exportMissing: plural('en', {
    one: '# file isn’t on this device, and was left out.',
    other: '# files aren’t on this device, and were left out.',
  }),
  exportLabels: {
    title: 'Encrypted chats',
    note: 'Decrypted on your device. Self-destructing messages aren’t included. Times are in UTC.',
    secretChat: 'Secret chat',
    messages: 'Messages',
    missingFile: 'This file wasn’t on the device',
    edited: 'edited',
    forwarded: 'forwarded',
    previous: 'Earlier messages',
    next: 'Later messages',
  },
  deleteBackup: 'Delete backup?',
  deleteBackupDescription: 'This also turns off daily backups. Messages on your devices aren’t deleted.',

  // Passport
  passport: 'Passport',
  passportDescription: (count: number, size: string) =>
    `Keep up to ${count} personal documents of ${size} each. Only your linked devices can open them or see their names.`,
  addDocument: 'Add document',
  documentTitle: 'Title',
  tooLarge: (size: string) => `Choose a file that isn’t empty or larger than ${size}.`,
  uploading: 'Uploading…',
  unreadable: 'Couldn’t open this document',
  download: 'Download',
  deleteDocument: (title: string) => `Delete “${title}”?`,
  deleteDocumentDescription: 'It will be deleted on all your devices. This can’t be undone.',
};

export type Strings = typeof en;
