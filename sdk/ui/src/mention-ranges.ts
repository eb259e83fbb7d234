// Keeps the mentions of a text in place while the user edits it.

import type { Text as RichText, TextEntity } from '@kith/sdk/types';

/** A Mention is the range of a chosen name, including its “@”. */
export type Mention = Required<TextEntity>;

/** An Edit replaces the range from `start` to `end` with `length` characters. */
export interface Edit {
  start: number;
  end: number;
  length: number;
}

/** mentionsOf returns the mentions among a text's entities. */
export const mentionsOf = ({ entities = [] }: RichText): Mention[] =>
  entities
    .filter(({ type }) => type === 'mention')
    .map(({ offset = 0, length = 0, value = '' }) => ({ type: 'mention', offset, length, value }));

/** applyEdit moves the mentions after an edit, and drops those that it changes. */
export const applyEdit = (mentions: readonly Mention[], { start, end, length }: Edit): Mention[] =>
  mentions
    .filter((m) => m.offset + m.length <= start || m.offset >= end)
    .map((m) => (m.offset >= end ? { ...m, offset: m.offset + length - (end - start) } : m));

/**
 * findEdit compares two texts, because platforms report the selection before or after the text. Several edits can have
 * the same result, such as deleting “@Ann ” or “Ann @” from “@Ann @Bob”. It returns the last that keeps the most of the
 * mentions' text.
 */
export function findEdit(before: string, after: string, mentions: readonly Mention[]): Edit {
  const shorter = Math.min(before.length, after.length);
  let prefix = 0;
  while (prefix < shorter && before[prefix] === after[prefix]) prefix++;
  let suffix = 0;
  while (suffix < shorter && before.at(-1 - suffix) === after.at(-1 - suffix)) suffix++;

  function editAt(start: number): Edit {
    const kept = Math.min(suffix, shorter - start);
    return { start, end: before.length - kept, length: after.length - kept - start };
  }
  const keptBy = (edit: Edit) => applyEdit(mentions, edit).reduce((sum, { length }) => sum + length, 0);

  let best = editAt(prefix);
  for (let start = prefix - 1; start >= shorter - suffix; start--)
    if (keptBy(editAt(start)) > keptBy(best)) best = editAt(start);
  return best;
}

/** toRichText returns the trimmed text with its mentions. */
export function toRichText(text: string, mentions: readonly Mention[]): RichText {
  const trimmed = text.length - text.trimStart().length;
  const entities = mentions
    .filter(({ offset }) => text[offset] === '@')
    .map((mention) => ({ ...mention, offset: mention.offset - trimmed }))
    .sort((a, b) => a.offset - b.offset);
  return { text: text.trim(), ...(entities.length > 0 && { entities }) };
}
