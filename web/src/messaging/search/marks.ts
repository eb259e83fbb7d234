// Marks the words of a search in rendered messages. The CSS Custom Highlight API does so without changing the DOM.

import type { FoundMessage } from '@kith/sdk/types';
import { foldName, wordsOf } from '../../i18n/search.ts';

export interface Pattern {
  words: readonly string[]; // Folded with foldName.
  withinWords?: boolean; // Also match in the middle of a word, as the search on the device does.
}

/** wordsToMark returns the words of a query, and the inflected or misspelled forms that the server matched. */
export function wordsToMark(query: string, hits: readonly FoundMessage[]): string[] {
  const matched = hits.flatMap(({ excerpt = '', words = [] }) =>
    words.map(({ offset = 0, length = 0 }) => excerpt.slice(offset, offset + length)),
  );
  return [...new Set(wordsOf([query.replaceAll('"', ' '), ...matched].join(' ')))];
}

/** Shorter words do not match as prefixes. See SearchFilter.words. */
const minPrefixLength = 3;

/** Matches a letter or digit, except in scripts where a match can start anywhere. */
const wordCharacter = /(?![\p{scx=Han}\p{scx=Hira}\p{scx=Kana}\p{sc=Hang}\p{sc=Thai}])[\p{L}\p{N}]/u;

/** findWords returns the ranges of a text that match a pattern, in UTF-16 code units. They can overlap. */
export function findWords(text: string, { words, withinWords }: Pattern): [from: number, to: number][] {
  const whole = foldName(text);
  if (!words.some((word) => whole.includes(word))) return [];
  let folded = '';
  const offsets: number[] = []; // For each code unit of `folded`, its offset in `text`.
  for (const { 0: character, index } of text.matchAll(/./gsu)) {
    folded += foldName(character);
    while (offsets.length < folded.length) offsets.push(index);
  }
  const isInsideWord = (i: number) => wordCharacter.test(folded[i - 1] ?? '') && wordCharacter.test(folded[i] ?? '');
  const ranges: [number, number][] = [];
  for (const word of words) {
    for (let from = folded.indexOf(word); from >= 0; from = folded.indexOf(word, from + word.length)) {
      const to = from + word.length;
      const isPart = isInsideWord(from) || (word.length < minPrefixLength && isInsideWord(to));
      if (withinWords || !isPart) ranges.push([offsets[from]!, offsets[to] ?? text.length]);
    }
  }
  return ranges;
}

/**
 * markWords marks a pattern in a message list as it changes, more strongly in the message `current`. It returns a
 * function that removes the marks.
 */
export function markWords(list: HTMLElement, pattern: Pattern, current?: number): (() => void) | undefined {
  if (!CSS.highlights) return undefined;
  const update = () => {
    const others = new Highlight();
    const own = new Highlight();
    for (const text of list.querySelectorAll('.message-text')) {
      const marks = text.closest(`[data-seq="${current}"]`) ? own : others;
      for (const range of rangesIn(text, pattern)) marks.add(range);
    }
    CSS.highlights.set('match', others);
    CSS.highlights.set('current-match', own);
  };
  const changes = new MutationObserver(update);
  changes.observe(list, { childList: true, characterData: true, subtree: true });
  update();
  return () => {
    changes.disconnect();
    CSS.highlights.delete('match');
    CSS.highlights.delete('current-match');
  };
}

function* rangesIn(element: Element, pattern: Pattern) {
  const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    if (node.parentElement!.closest('.spoiler')) continue; // A mark would reveal the word.
    for (const [startOffset, endOffset] of findWords(node.nodeValue!, pattern))
      yield new StaticRange({ startContainer: node, startOffset, endContainer: node, endOffset });
  }
}
