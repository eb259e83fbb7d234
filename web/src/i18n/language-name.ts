// Localized names of languages.

import { language } from './index.ts';

/** languageName returns the localized name for a language code. */
export const languageName = (code: string) =>
  new Intl.DisplayNames(language.value, { type: 'language' }).of(code) ?? code;
