// English, for private places. The type of the other languages is this one's.

export const en = {
  privatePlaces: 'Private places',
  noPrivate: 'Never be shown at home or at work',
  privateCount: (n: number) => `${n} in this browser`,
  privateSays: [
    'Within 250 m of a private place this browser hides you, and further out if it knows only roughly where you are. You stay hidden until you show yourself again.',
    'It looks every 15 minutes while this page is in front. Others can notice when you disappear, and from which area.',
    'Only this browser knows these places, so mark them on your other devices, too. It forgets them when you sign out or withdraw your consent.',
  ],
  neverHere: 'Never show me here',
  marked: 'The place where you are is private now.',
  privatePlace: (n: number) => `Place ${n}`,
  markedOn: (when: string) => `Marked on ${when}`,
  deletePrivate: (n: number) => `Delete place ${n}`,
  privateFull: (most: number) => `You can have ${most} private places. Delete one to mark another.`,
};

export type Strings = typeof en;
