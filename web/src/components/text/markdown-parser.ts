// Configures markdown-it for chat. Only its tokens are used, never its HTML output.

import markdownIt, { type MarkdownIt } from 'markdown-it';

/** Scripts in which a word can directly follow another word. */
export const unspaced = /[\p{scx=Han}\p{scx=Hira}\p{scx=Kana}\p{sc=Hang}\p{sc=Thai}\p{sc=Lao}\p{sc=Khmr}\p{sc=Mymr}]/u;
const wordCharacter = /[\p{L}\p{N}]/u;

/** continuesWord reports whether a marker next to `c` would be in the middle of a word. */
export const continuesWord = (c = '') => wordCharacter.test(c) && !unspaced.test(c);

/** isExplicit reports whether the marker at `at` was inserted by a command, and therefore applies inside a word too. */
export const isExplicit = (env: object, at: number) => (env as { explicit?: Set<number> }).explicit?.has(at);

/** roles reports whether a typed run of markers can open and close a span, given the characters around it. */
function roles(run: string, before: string, after: string): [open: boolean, close: boolean] {
  if (before === '\\' || !/^(\*{1,3}|_|~~|\|\|)$/.test(run)) return [false, false];
  if (run.length > 1)
    return [
      (!continuesWord(before) || unspaced.test(after)) && !/[/)\]}]/.test(before) && after !== '/',
      !continuesWord(after) || unspaced.test(before) || /[：，。！？）]/.test(before),
    ];
  // Single markers are common in formulas, file patterns and emoticons.
  return [
    /[\s(["'*_~|]|[^!-~\p{L}\p{N}]/u.test(before) && before !== after && !/[)\],.;/]/.test(after),
    !wordCharacter.test(after) && after !== '/',
  ];
}

/**
 * createParser returns a parser in which emphasis must start and end at a word boundary. CommonMark's own
 * rule would format 2*3*4 and __init__, but not **注意：**请看.
 */
export function createParser(preset: 'zero' | 'default'): MarkdownIt {
  const md = markdownIt(preset);
  md.normalizeLink = md.normalizeLinkText = (url) => url; // Keep URLs as they were typed.
  md.inline.State = class extends md.inline.State {
    override scanDelims(start: number) {
      const { src } = this;
      let end = start;
      while (end < this.posMax && src[end] === src[start]) end++;
      const [before, after] = [src[start - 1] ?? ' ', src[end] ?? ' '];
      const [open, close] = isExplicit(this.env, start) ? [true, true] : roles(src.slice(start, end), before, after);
      return { can_open: open && /\S/.test(after), can_close: close && /\S/.test(before), length: end - start };
    }
  };
  return md;
}
