// Converts flat text entities to a tree of nested spans, such as a link inside bold text.

import type { Text, TextEntity } from '../api/types.gen.ts';
import { findLinks } from './links.ts';

export interface Span {
  from: number;
  to: number;
  type: string;
  value?: string;
  parts: Span[];
}

/**
 * spansOf returns the span tree for a text's entities and detected links. A span that extends past its
 * parent is split in two.
 */
export function spansOf({ text = '', entities = [] }: Text): Span[] {
  const marks = entities.map(asPart).filter((p) => p.from < p.to && p.to <= text.length); // Ignore empty and out-of-range entities.
  const taken = marks.filter((p) => ['link', 'mention', 'code', 'pre'].includes(p.type));
  const links = findLinks(text)
    .map(({ from, to, url }): Span => ({ from, to, type: 'link', value: url, parts: [] }))
    .filter((l) => !taken.some((p) => p.from < l.to && l.from < p.to));
  return nest([...marks, ...links].sort(order), text.length);
}

/** hostOf returns the host of an HTTP(S) URL. It returns undefined for other schemes, such as javascript:. */
export const hostOf = (url: string) => (/^https?:\/\//i.test(url) && URL.canParse(url) ? new URL(url).host : undefined);

/** matchesHost reports whether `text` reads as a URL with exactly the given host. */
export const matchesHost = (text: string, host: string) =>
  text
    .toLowerCase()
    .replace(/^https?:\/\//, '')
    .split(/[/?#]/)[0] === host;

const asPart = ({ offset = 0, length = 0, type = '', value }: TextEntity): Span => ({
  from: offset,
  to: offset + length,
  type,
  value,
  parts: [],
});
const order = (a: Span, b: Span) => a.from - b.from || b.to - a.to;

/** Maximum nesting depth. Without it, 100 overlapping entities could split into thousands of spans. */
const deepest = 8;

/** nest consumes the sorted spans in `row` that start before `end`, and returns them as a tree. */
function nest(row: Span[], end: number, depth = 0): Span[] {
  const out: Span[] = [];
  while (row[0] && row[0].from < end) {
    const part = row.shift()!;
    if (depth === deepest) continue;
    const to = Math.min(part.to, end);
    if (part.to > end) {
      row.push({ ...part, from: end });
      row.sort(order);
    }
    out.push({ ...part, to, parts: nest(row, to, depth + 1) });
  }
  return out;
}
