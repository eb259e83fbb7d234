// English strings for the file screens. They define the type that every translation must match.

import { plural } from '../../../i18n/plural.ts';

export const en = {
  // Sending
  sendPhotos: plural('en', { one: 'Send photo', other: 'Send # photos' }),
  sendFiles: plural('en', { one: 'Send file', other: 'Send # files' }),
  sendVideo: 'Send video',
  sendGif: 'Send GIF',
  caption: 'Caption',
  addMore: 'Add more',
  remove: (name: string) => `Remove ${name}`,
  asDocuments: 'Send as file',
  originalHint: 'Original quality, including location data',
  metadataStays: 'Can’t remove location data from this file. Convert it, or send the original.',
  once: 'View once',
  onceDescription: 'Disappears after viewing. Screenshots are still possible.',
  notAllowed: 'You can’t send this type of file here.',
  whenOnline: 'Available when you’re online',
  notOnce: 'View once works only for a single photo that isn’t sent as a file.',
  onlyAsDocument: 'No preview available. This will be sent as a file.',
  tooLarge: (max: string) => `Can’t send files larger than ${max}.`,
  tooLargeToForward: (max: string) => `Can’t forward more than ${max} at a time to or from an encrypted chat.`,
  empty: 'Can’t send folders or empty files.',
  tooMany: (max: number) => `You can send up to ${max} files at a time.`,
  uploading: 'Uploading',
  partOf: (part: string, whole: string) => `${part} of ${whole}`,
  waits: 'Waiting…',
  cancelUpload: 'Cancel upload',
  lost: 'File not found. Select it again.',
  refusedUpload: (status: number) => `Upload failed (error ${status}).`,

  // Voice
  recording: 'Recording',
  discardRecording: 'Discard recording',
  pauseRecording: 'Pause recording',
  resumeRecording: 'Resume recording',
  noPreview: 'Couldn’t play the recording. You can still send it.',
  sendRecording: 'Send recording',
  micRefused: 'Microphone access is blocked. Allow it in your browser settings.',
  noMic: 'Your microphone is unavailable or in use by another app.',
  noRecorder: 'Your browser can’t record voice messages.',
  play: 'Play',
  pause: 'Pause',
  position: 'Position',
  speed: (times: string) => `Speed: ${times}`,
  player: 'Audio player',
  closePlayer: 'Close player',

  // Viewing
  troubles: {
    checking: 'Under review…',
    deleted: 'This file was deleted',
    expired: 'This file has expired and isn’t on this device',
    refused: 'You don’t have access to this file',
    failed: 'Couldn’t load. Try again',
    damaged: 'Couldn’t open this file. It’s damaged',
    foreign: 'Unsupported attachment',
    unplayable: 'Your browser can’t play this file. Download it instead.',
  },
  download: 'Download',
  opened: 'No longer available',
  uncover: 'Tap to view',
  openOnce: 'Open view-once photo',
  previous: 'Previous',
  next: 'Next',
  zoomIn: 'Zoom in',
  zoomOut: 'Zoom out',
  toMessage: 'Show in chat',
  loading: 'Loading…',
  reconnecting: 'Reconnecting…',

  // Shared files
  kinds: { media: 'Media', documents: 'Files', links: 'Links', voice: 'Voice' },
  noneShared: 'Nothing here yet',
  noneSharedDescription: 'Files shared in this chat will appear here.',
  noLinksDescription: 'Links shared in this chat will appear here.',
  needsConnection: 'Go online to see files.',

  // Storage usage and profile photo
  yourFiles: 'Your uploads',
  used: (used: string, quota: string) => `${used} of ${quota} used`,
  usedDescription:
    'Files are deleted once no message contains them. The total includes your encrypted backup and Passport.',
  states: { UPLOADING: 'incomplete', READY: '', HELD: 'under review', REFUSED: 'rejected' },
  delete: (name: string) => `Delete ${name}`,
  deleteAsk: 'Delete this file?',
  deleteDescription: (name: string) =>
    `“${name}” will no longer be available to anyone. Its messages and captions, and downloaded copies, aren’t deleted. This can’t be undone.`,
  yourPhoto: 'Crop photo',
  movePhoto: 'Drag or use the arrow keys to reposition',
  zoom: 'Zoom',
  noImage: 'Couldn’t open this image. Choose a JPEG or PNG.',
};

export type Strings = typeof en;
