// The server refuses in English. refusals.json has the sentences that people can meet (web/refusals_test.go),
// as they are in the server's source; in a translation $1 is the first value.

import known from './refusals.json';

/** The longest sentence is tried first, because "you cannot %s" also fits many others. */
const sentences = Object.entries(known).sort(([a], [b]) => b.length - a.length);

/** translateRefusal returns a sentence that it does not know as it is. */
export function translateRefusal(sentence: string, language: 'ru' | 'zh'): string {
  for (const [format, words] of sentences) {
    const pattern = new RegExp(
      `^${format.replace(/%[.\d]*\w|[^\w ]/g, (part) => (part.length > 1 ? '(.+)' : `\\${part}`))}$`,
    );
    if (pattern.test(sentence)) return sentence.replace(pattern, words[language]);
  }
  return sentence;
}
