// Keeps text entities, such as mentions and formatting, aligned with the text during editing. Offsets are
// in UTF-16 code units, as on the server.

import type { Text, TextEntity } from '@kith/sdk/types';

export interface RichText {
  text: string;
  marks?: readonly TextEntity[];
}

/** asText returns the API's form of a parsed message. */
export const asText = ({ text, marks }: RichText): Text => ({ text, ...(marks?.length && { entities: [...marks] }) });

/** sameText reports whether two texts have the same characters and entities, in any order. */
export function sameText(a: Text, b: Text): boolean {
  const key = ({ entities = [] }: Text) =>
    entities
      .map((e) => [e.type, e.offset ?? 0, e.length, e.value].join())
      .sort()
      .join('\n');
  return a.text === b.text && key(a) === key(b);
}

/**
 * replace substitutes `words` for the range [from, to). Mentions that overlap the range are removed; other
 * entities are shifted or resized.
 */
export function replace({ text, marks = [] }: RichText, from: number, to: number, words: string): RichText {
  const by = words.length - (to - from);
  const moved = marks.flatMap((mark) => {
    const start = mark.offset ?? 0;
    const end = start + (mark.length ?? 0);
    if (end <= from) return [mark];
    if (start >= to) return [{ ...mark, offset: start + by }];
    if (mark.type === 'mention' || mark.type === 'mention_all') return [];
    const first = start < from ? start : from + words.length;
    const last = end > to ? end + by : from + (start < from && end === to ? words.length : 0);
    return last > first ? [{ ...mark, offset: first, length: last - first }] : [];
  });
  return { text: text.slice(0, from) + words + text.slice(to), marks: moved };
}

/** applyInput diffs an input's new value against the old text and updates the entities to match. */
export function applyInput(written: RichText, text: string, caret: number): RichText {
  const old = written.text;
  let behind = 0; // Length of the unchanged suffix after the caret.
  while (behind < text.length - caret && behind < old.length && old.at(-1 - behind) === text.at(-1 - behind)) behind++;
  let before = 0;
  while (before < Math.min(old.length, text.length) - behind && old[before] === text[before]) before++;
  return replace(written, before, old.length - behind, text.slice(before, text.length - behind));
}

/** trimmed removes leading and trailing whitespace and adjusts the entities. */
export function trimmed(written: RichText): RichText {
  const { text } = written;
  const end = replace(written, text.trimEnd().length, text.length, '');
  return replace(end, 0, end.text.length - end.text.trimStart().length, '');
}

/**
 * splitIntoMessages splits text into parts of at most `longest` code units, preferably at a line break or
 * space.
 */
export function splitIntoMessages(written: RichText, longest: number): RichText[] {
  const { text } = written;
  if (text.length <= longest) return [written];
  const blank = Math.max(text.lastIndexOf('\n', longest), text.lastIndexOf(' ', longest));
  const pair = text.codePointAt(longest - 1)! > 0xffff; // Don't split a surrogate pair.
  const at = blank > longest / 2 ? blank : longest - Number(pair);
  return [
    trimmed(replace(written, at, text.length, '')),
    ...splitIntoMessages(trimmed(replace(written, 0, at, '')), longest),
  ];
}

/** mentionQuery returns the name between an @ and the caret, and the offset of the @. It ignores email addresses and URLs. */
export function mentionQuery(text: string, caret: number): { from: number; name: string } | undefined {
  const match = /[@＠﹫]([^\s@＠﹫]{0,32})$/u.exec(text.slice(0, caret));
  if (!match || /$(?<=[\p{sc=Latin}\d][_+-]*|:\/\/[!-~]*)/u.test(text.slice(0, match.index))) return undefined;
  return { from: match.index, name: match[1]! };
}

/** emojiQuery returns the shortcode that ends at the caret, such as ":thu", or "". It ignores emoticons and times. */
export const emojiQuery = (text: string, caret: number) =>
  /(?<=^|[\s\p{Extended_Pictographic}]|\ufe0f)[:：](?:\p{Ll}[\p{Ll}_]{1,31}|\p{sc=Han}{1,8}):?$/u.exec(
    text.slice(0, caret),
  )?.[0] ?? '';

/**
 * insertMention replaces a partly typed mention with the user's name, and returns the new text and caret
 * position.
 */
export function insertMention(
  written: RichText,
  from: number,
  to: number,
  name: string,
  user?: string, // Omit it to mention all members.
): RichText & { caret: number } {
  const next = replace(written, from, to, written.text[to] === ' ' ? `@${name}` : `@${name} `);
  const mark = { type: user ? 'mention' : 'mention_all', offset: from, length: name.length + 1, value: user };
  return {
    text: next.text,
    marks: [...next.marks!, mark].sort((a, b) => (a.offset ?? 0) - (b.offset ?? 0)),
    caret: from + name.length + 2,
  };
}
