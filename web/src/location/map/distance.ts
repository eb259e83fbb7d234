// Formats distances in the user's language.

import { language } from '../../i18n/index.ts';

export const formatDistance = (km: number, digits = km < 10 ? 1 : 2) =>
  (km < 0.8 ? km * 1000 : km).toLocaleString(language.value, {
    style: 'unit',
    unit: km < 0.8 ? 'meter' : 'kilometer',
    maximumSignificantDigits: digits,
  });
