// Finds the emoji for a typed shortcode, such as :thu.

import { language } from '../../i18n/index.ts';
import { find, parse, type Emoji } from './names.ts';

const maxSuggestions = 6;
const files = import.meta.glob<{ default: string }>('./*.txt', { query: '?raw' });
const cache: Record<string, Emoji[][]> = {};

/** suggest searches the English names for a Latin shortcode, and otherwise the names in the user's language. */
export async function suggest(shortcode: string): Promise<Emoji[]> {
  const words = shortcode.replace(/[:：_]/g, ' ').trim();
  const code = /^\w/.test(words) ? 'en' : language.value;
  cache[code] ??= parse((await files[`./${code}.txt`]!()).default, code);
  // Match only at the start of a word, so that Enter still sends an emoticon such as :pp.
  return find(cache[code], words)
    .filter((e) => code === 'zh' || e.words.includes(` ${words.split(' ')[0]}`))
    .slice(0, maxSuggestions);
}
