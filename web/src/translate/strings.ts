// Lazy-loaded strings for message translation, in the current language.

import { language } from '../i18n/index.ts';
import { loadStrings } from '../i18n/load.ts';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));

/** languageName returns the localized name for a language code. */
export const languageName = (code: string) =>
  new Intl.DisplayNames(language.value, { type: 'language' }).of(code) ?? code;
