// Strings for message translation, in the current language.

import { language } from '../i18n/index.ts';
import { stringsOf } from '../i18n/strings.ts';
import type { Strings } from './i18n/en.ts';

export const strings = stringsOf<Strings>('translate');

/** languageName returns the localized name for a language code. */
export const languageName = (code: string) =>
  new Intl.DisplayNames(language.value, { type: 'language' }).of(code) ?? code;
