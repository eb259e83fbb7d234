// Loads per-feature strings. Each lazy-loaded feature has an i18n directory with one module per language;
// for example, en.ts exports `en`.

import { registerStrings, type Language } from './index.ts';

/**
 * loadStrings returns a strings object that is updated in place when the language changes. As with `t`,
 * read it during rendering.
 */
export async function loadStrings<Words extends object>(
  load: (language: Language) => Promise<Record<Language, Words>>,
): Promise<Words> {
  const words = {} as Words;
  await registerStrings(async (next) => Object.assign(words, (await load(next))[next]));
  return words;
}
