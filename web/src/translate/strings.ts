// The words of translations. They are loaded with their screens, in the language of the page.

import { language } from '../i18n/index.ts';
import { wordsFrom } from '../i18n/load.ts';
import type { Words } from './i18n/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./i18n/${next}.ts`));

/** named returns the name of a language, in that of the page. */
export const named = (code: string) => new Intl.DisplayNames(language.value, { type: 'language' }).of(code) ?? code;
