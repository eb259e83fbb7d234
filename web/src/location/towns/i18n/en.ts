// English strings for the place picker. The other languages must match this type.

export const en = {
  choose: 'Choose a location',
  town: 'City or coordinates',
  towns: 'Cities',
  description: 'Your search stays on this device. City data from GeoNames.',
  chooseFirst: 'Choose a location from the list, or clear this field.',
  none: 'No results. Try a larger city nearby, or enter coordinates like 48.86, 2.35.',
};

export type Strings = typeof en;
