// English strings for albums. The other languages must match this type.

import { plural } from '../../i18n/plural.ts';

export const en = {
  albums: 'Albums',
  allAlbums: 'All albums',
  newAlbum: 'New album',
  addAlbum: 'Add album',
  noAlbums: 'No albums yet',
  noAlbumsSays: 'Collect photos in an album, on your own or with other members.',
  title: 'Title',
  shared: 'Shared album',
  sharedSays: 'Members who can see it can add photos. Once they do, you can’t widen its audience.',
  create: 'Create',
  settings: 'Edit album',
  items: plural('en', { one: '# photo', other: '# photos' }),
  empty: 'No photos yet',
  everybodyAdds: 'shared album',
  add: 'Add photos',
  notAll: 'Some files were skipped because they aren’t supported photos or videos.',
  full: (n: number) => `An album can have up to ${n} photos.`,
  onWeb: 'Anyone on the web, including search engines, can see this album and the photos you add.',
  forEverybody: 'Anyone on this server can see this album and the photos you add.',
  more: 'Show more',
  caption: 'Caption',
  asCover: 'Set as cover',
  remove: 'Remove',
  removeAsk: 'Remove from album?',
  removeSays: 'It will be removed for everyone. This can’t be undone.',

  requestRemoval: 'Request removal',
  removalTitle: 'Are you in this photo?',
  removalHint:
    'Send an anonymous removal request to the uploader and the moderators. The photo is usually hidden until they decide. You’ll be notified of the result.',
  removalButton: 'Send request',
  removalRequests: plural('en', {
    one: 'Removal requested for # photo',
    other: 'Removal requested for # photos',
  }),
  answer: 'Review',
  hiddenUntil: (when: string) =>
    `Someone says they’re in this photo. It’s hidden and will be removed unless you respond by ${when}.`,
  stillShown: 'Someone says they’re in this photo. It stays visible unless you remove it.',
  keep: 'Keep photo',
  yourRemovalRequest: (when: string) => `Your request (${when})`,
  hiddenNow: 'The photo is hidden until your request is reviewed.',
  outcomes: {
    WAITING: 'Request pending. The photo is still visible because too many others are already hidden.',
    REMOVED: 'The photo was removed.',
    LAPSED: 'No one responded, so the photo was removed.',
    KEPT: 'Request declined. You can still report the photo.',
    UNANSWERED: 'No one responded, and the photo wasn’t removed. You can still report it.',
  },
};

export type Strings = typeof en;
