// The profile's gender field, which holds either a translatable preset or free text.

import { t } from './index.ts';

const known = () => Object.entries(t.genders);

/** genderOf translates a preset value and returns free text unchanged. */
export const genderOf = (said: string) => known().find(([word]) => word === said)?.[1] ?? said;

/** normalizeGender converts a translated preset to its stored value and returns free text unchanged. */
export const normalizeGender = (written: string) =>
  known().find(([, here]) => here.toLowerCase() === written.toLowerCase())?.[0] ?? written;

export const genderSuggestions = () => Object.values(t.genders);
