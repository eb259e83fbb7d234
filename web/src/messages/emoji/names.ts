// Emoji, with their names in the person's language: see emoji.mjs.

export interface Emoji {
  emoji: string;
  name: string;
  words: string;
}

/** parse reads a file of emoji: their groups, in order. */
export function parse(file: string, language: string): Emoji[][] {
  const countries = new Intl.DisplayNames(language, { type: 'region' });
  return file
    .trim()
    .split('\n\n')
    .map((group) =>
      group.split('\n').map((line) => {
        const end = line.indexOf(' ');
        if (end < 0) return of(line, countries.of(country(line)) ?? line);
        const [name, words] = line.slice(end + 1).split('|');
        return of(line.slice(0, end), name!, words);
      }),
    );
}

const of = (emoji: string, name: string, words = ''): Emoji => ({
  emoji,
  name,
  words: ` ${name} ${words}`.toLowerCase(),
});

/** country is the code that a flag consists of. */
const country = (flag: string) =>
  [...flag].map((letter) => String.fromCharCode(letter.codePointAt(0)! - 0x1f1e6 + 65)).join('');

/** find returns what has all that is sought in its words. First comes what begins with it, then what has a word that does. */
export function find(groups: Emoji[][], sought: string): Emoji[] {
  const parts = sought.toLowerCase().split(/\s+/).filter(Boolean);
  const whole = ` ${parts.join(' ')}`;
  const rank = ({ words }: Emoji) =>
    words.startsWith(whole) ? 0 : parts.every((part) => words.includes(` ${part}`)) ? 1 : 2;
  return groups
    .flat()
    .filter((e) => parts.every((part) => e.words.includes(part)))
    .sort((a, b) => rank(a) - rank(b));
}
