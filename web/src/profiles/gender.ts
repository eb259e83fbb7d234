// What people say about their gender: one of a few words that every language has, or their own.

import { t } from '../i18n/all.ts';

const known = () => Object.entries(t.genders);

/** genderOf says it in the language of the page, if it is one of the known words. */
export const genderOf = (said: string) => known().find(([word]) => word === said)?.[1] ?? said;

/** normalizeGender is what the server keeps of what the person has written. */
export const normalizeGender = (written: string) =>
  known().find(([, here]) => here.toLowerCase() === written.toLowerCase())?.[0] ?? written;

export const genderSuggestions = () => Object.values(t.genders);
