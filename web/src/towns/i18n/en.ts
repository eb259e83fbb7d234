// English, for choosing a town. The type of the other languages is this one's.

export const en = {
  choose: 'Choose a place',
  town: 'A town, or latitude and longitude',
  towns: 'Towns',
  says: 'What you type stays on this device. The names of towns are from GeoNames.',
  none: 'Only larger towns are known. Try one nearby, or paste a point from a map, such as 48.86, 2.35.',
};

export type Strings = typeof en;
