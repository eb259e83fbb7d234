// Formats distances in the user's language.

import { formatUnit } from '../../i18n/index.ts';

export const formatDistance = (km: number, digits = km < 10 ? 1 : 2) =>
  formatUnit(km < 0.8 ? km * 1000 : km, km < 0.8 ? 'meter' : 'kilometer', { maximumSignificantDigits: digits });
