// Screens that are loaded later have words of their own: i18n/en.ts beside them exports `en`, and so on.

import { registerStrings, type Language } from './index.ts';

/** loadStrings returns words that are always in the language of the page. Like `t`, they are read when something is drawn. */
export async function loadStrings<Words extends object>(
  load: (language: Language) => Promise<Record<Language, Words>>,
): Promise<Words> {
  const words = {} as Words;
  await registerStrings(async (next) => Object.assign(words, (await load(next))[next]));
  return words;
}
