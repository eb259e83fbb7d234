// The strings of translations. They are loaded with their screens, in the language of the page.

import { language } from '../i18n/index.ts';
import { loadStrings } from '../i18n/load.ts';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));

/** languageName returns the name of a language, in that of the page. */
export const languageName = (code: string) =>
  new Intl.DisplayNames(language.value, { type: 'language' }).of(code) ?? code;
