// Recognizes typed markers that belong to a command, a file pattern or an emoticon. In doubt, a marker is
// kept: the reader can ignore a stray asterisk, but cannot restore a deleted one.

import { continuesWord, unspaced } from './markdown-parser.ts';

/** How far the rules look around a marker, in UTF-16 code units. */
const context = 64;
const before = (text: string, at: number) => text.slice(Math.max(0, at - context), at);
const after = (text: string, at: number) => text.slice(at, at + context);

/** Two letters or digits in a row. Emoticons use single letters, and modifier letters such as ﾟ. */
const word = /[\p{Lu}\p{Ll}\p{Lo}\p{N}][\p{Lu}\p{Ll}\p{Lo}\p{N}\p{M}]/u;

/** The unfinished name, path, assignment or string before a shell's backtick. It excludes lists, as in `a`/`b`. */
const shellPrefix = /(?:[a-z\d][-._+]+|(?<!`)[/=]|[/=@$][^\s`]*:|")$/i;
/** The rest of a path or file name after a shell's backtick. */
const shellSuffix = /^(?::?\/[\w.]|[._][a-z\d])/;

/** literalLength returns the length of the text to keep as typed at the backtick at `at`, or 0 if it can start code. */
export function literalLength(text: string, at: number): number {
  const fence = /^`+/.exec(after(text, at))![0];
  if (fence.length > 2) return 0;
  if (fence.length === 1 && continuesWord(text[at - 1])) return 1; // An apostrophe, as in don`t.
  const close = text.indexOf(fence, at + fence.length);
  if (close < 0) return 0;
  const end = close + fence.length;
  // The next backtick opens something else, as in the quotations `a' and `b'.
  if (/\S/.test(text[at + fence.length]!) && /\s/.test(text[close - 1]!) && continuesWord(text[end]))
    return fence.length;
  const endsString = /["”]/.test(text[end] ?? '') && /(^|[\s=])["“][^"”\n]*$/.test(before(text, at));
  const isShell = shellPrefix.test(before(text, at)) || shellSuffix.test(after(text, end)) || endsString;
  if (fence.length > 1 || !isShell) return 0;
  return end - at + /^(?:[^\s`]+`[^`]+`(?=\W|$))*/.exec(text.slice(end))![0].length; // The name can go on: /a/`b`/`c`.
}

/** emoticonMarkers returns the positions of unpaired markers in short parentheses without words, as in (´・ω・`). */
export function emoticonMarkers(text: string): number[] {
  return [...text.matchAll(/[(（][^()（）\n]{2,16}[)）]/g)].flatMap(({ 0: face, index }) =>
    word.test(face)
      ? []
      : [...'*_`'].filter((marker) => face.split(marker).length === 2).map((marker) => index + face.indexOf(marker)),
  );
}

/** isAccidental reports whether the single markers around the range [from, to), which includes them, are not emphasis. */
export function isAccidental(text: string, from: number, to: number): boolean {
  const inner = text.slice(from + 1, to - 1);
  const isEmoticon =
    !word.test(inner) && /^(?![*_~|`].*[*_~|`]$)[\p{P}\p{S}\p{Lm}](.*[\p{P}\p{S}\p{Lm}])?$/u.test(inner);
  const fillsQuotes = /^(""|''|“”|‘’|„“|«»)$/.test(`${text[from - 1]}${text[to]}`);
  const hasExtension = text[from] === '*' && /^\S+$/.test(inner) && /^\.[a-z\d*]/.test(after(text, to));
  // Asterisks on different lines are corrections or footnotes.
  return inner.includes('\n') || /^\p{P}+$/u.test(inner) || isEmoticon || fillsQuotes || hasExtension;
}

/** stringEnds returns the positions after closing quotation marks, unless text in a script without spaces follows. */
export function stringEnds(text: string): Set<number> {
  const strings = [...text.matchAll(/(?<![\p{L}\p{N}])(?:'[^'\n]*'|"[^"\n]*")/gu), ...text.matchAll(/[^\s([]['"]/g)];
  const ends = strings.map((m) => m.index + m[0].length);
  return new Set(ends.filter((end) => !unspaced.test(text[end + '||'.length] ?? '')));
}
