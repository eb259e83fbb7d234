// English strings for private places. The other languages must match this type.

export const en = {
  privatePlaces: 'Private places',
  noPrivate: 'Stay hidden at home or work',
  privateCount: (n: number) => `${n} saved in this browser`,
  privateDescription: [
    'You’re hidden automatically within 250 m of a private place, or farther if your location is imprecise. You stay hidden until you make yourself visible again.',
    'Your location is checked every 15 minutes while this tab is active. Others may notice when and in which area you disappear.',
    'Private places are saved only in this browser, so add them on each device. They’re deleted when you sign out or withdraw consent.',
  ],
  neverHere: 'Add current location',
  marked: 'Private place added.',
  privatePlace: (n: number) => `Place ${n}`,
  markedOn: (when: string) => `Added ${when}`,
  deletePrivate: (n: number) => `Delete place ${n}`,
  privateFull: (max: number) => `You can have up to ${max} private places. Delete one to add another.`,
};

export type Strings = typeof en;
