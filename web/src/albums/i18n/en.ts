// English, for albums. The type of the other languages is this one's.

import { plural } from '../../i18n/plural.ts';

export const en = {
  albums: 'Albums',
  allAlbums: 'All albums',
  newAlbum: 'New album',
  addAlbum: 'Add an album',
  noAlbums: 'No albums yet',
  noAlbumsSays: 'An album collects the pictures of a day, from one person or from all who were there.',
  title: 'Title',
  shared: 'Others can add',
  sharedSays: 'All members who see it. Once they have, it cannot get more readers',
  create: 'Create',
  settings: 'Edit album',
  items: plural('en', { one: '# photo', other: '# photos' }),
  empty: 'No photos yet',
  everybodyAdds: 'members can add',
  add: 'Add photos',
  notAll: 'Some of these files are neither pictures nor films that you can add here.',
  full: (n: number) => `An album has at most ${n} photos.`,
  onWeb: 'This album is on the open web, also for search engines. So is what you add.',
  forEverybody: 'Anybody on this server sees this album, and what you add.',
  more: 'Show more',
  caption: 'Caption',
  asCover: 'Use as the cover',
  remove: 'Remove',
  removeAsk: 'Remove this from the album?',
  removeSays: 'It disappears for everybody. This cannot be undone.',

  requestRemoval: 'Remove me from this picture',
  removalTitle: 'Are you in this picture?',
  removalHint:
    'Whoever has added it and the moderators are asked to remove it. They are not told who asks. Usually it is hidden until they answer, and you are told the answer.',
  removalButton: 'Ask to remove it',
  removalRequests: plural('en', {
    one: 'Somebody asks for # photo to be removed',
    other: 'People ask for # photos to be removed',
  }),
  answer: 'Answer',
  hiddenUntil: (when: string) =>
    `Somebody says that they are in it. It is hidden, and without an answer it is removed (${when}).`,
  stillShown: 'Somebody says that they are in it. It is still shown, and stays unless you remove it.',
  keep: 'Keep it',
  yourRemovalRequest: (when: string) => `Your request (${when})`,
  hiddenNow: 'The picture is hidden until somebody answers.',
  outcomes: {
    WAITING: 'It waits for an answer. Many pictures are hidden here already, so this one is still shown.',
    REMOVED: 'The picture was removed.',
    LAPSED: 'Nobody has answered, so the picture was removed.',
    KEPT: 'It was declined, and the picture stays. You can still report it.',
    UNANSWERED: 'Nobody has answered, and the picture stays. You can still report it.',
  },
};

export type Strings = typeof en;
