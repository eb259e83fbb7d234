// English strings for albums. The other languages must match this type.

import { formatDecimal } from '../../../i18n/locale.ts';
import { plural } from '../../../i18n/plural.ts';

export const en = {
  albums: 'Albums',
  allAlbums: 'All albums',
  addAlbum: 'Add album',
  noAlbums: 'No albums yet',
  noAlbumsDescription: 'Collect photos in an album, on your own or with other members.',
  title: 'Title',
  shared: 'Shared album',
  sharedDescription: 'Members who can see it can add photos. Once they do, you can’t widen its audience.',
  meetupAudience: 'Visible only to people who can see the event.',
  create: 'Create',
  settings: 'Edit album',
  items: plural('en', { one: '# photo', other: '# photos' }),
  empty: 'No photos yet',
  everybodyAdds: 'shared album',
  add: 'Add photos',
  notAll: 'Some files were skipped because they aren’t supported photos or videos.',
  full: (n: number) => `An album can have up to ${formatDecimal(n)} photos.`,
  onWeb: 'Anyone on the web, including search engines, can see this album and the photos you add.',
  forEverybody: 'Anyone on this server can see this album and the photos you add.',
  more: 'Show more',
  caption: 'Caption',
  asCover: 'Set as cover',
  remove: 'Remove',
  removeAsk: 'Remove from album?',
  removeDescription: 'It will be removed for everyone. This can’t be undone.',

  requestRemoval: 'Request removal',
  removalTitle: 'Are you in this photo?',
  removalHint:
    'Ask the moderators to remove it. The photo is usually hidden until they decide, and the uploader isn’t told who asked.',
  removalButton: 'Send request',
  removalRequests: plural('en', {
    one: 'Removal requested for # photo',
    other: 'Removal requested for # photos',
  }),
  answer: 'Review',
  hiddenForReview: 'Someone says they’re in this photo. It’s hidden until a moderator decides.',
  removalSent: 'Request sent. You’ll see the result in Help and support.',
};

export type Strings = typeof en;
