// Screens that are loaded later have words of their own: i18n/en.ts beside them exports `en`, and so on.

import { also, type Language } from './index.ts';

/** wordsFrom returns words that are always in the language of the page. Like `t`, they are read when something is drawn. */
export async function wordsFrom<Words extends object>(
  load: (language: Language) => Promise<Record<Language, Words>>,
): Promise<Words> {
  const words = {} as Words;
  await also(async (next) => Object.assign(words, (await load(next))[next]));
  return words;
}
