// Converts typed Markdown to text with entities, and back for editing. Parsing only ever deletes markers,
// so whitespace, backslashes, headings, lists and HTML stay as typed. Full CommonMark would rewrite ordinary
// chat text, such as "2*3*4" and "# 1". There are therefore no backslash escapes either.
//
// Two entity types exist only in a text field. "marker" covers a marker that a command inserted, and
// "literal" covers characters that must not be read as markers.

import type { StateInline, Token } from 'markdown-it';
import type { Text, TextEntity } from '@kith/sdk/types';
import { asText, sameText, trimmed, type RichText } from './entities.ts';
import { findLinks } from '@kith/sdk/rich-text/links';
import { emoticonMarkers, isAccidental, literalLength, stringEnds } from './literals.ts';
import { createParser, isExplicit } from './markdown-parser.ts';
import { flatten, hostOf, isSafeUrl, nestEntities, spansOf, type Span } from '@kith/sdk/rich-text/spans';

/** The inline markers, by entity type. */
export const markers = { bold: '**', italic: '*', strike: '~~', spoiler: '||', code: '`' };
const typeOfTag: Record<string, string> = { strong: 'bold', em: 'italic', s: 'strike', spoiler: 'spoiler', a: 'link' };
const markup = /[*_~|`[\]>]/g;

/** Longer text is sent as typed, so that a huge paste cannot freeze the page. In UTF-16 code units. */
const maxSourceLength = 50_000;

// The "text" rule is an optimization that would skip "|".
const md = createParser('zero').enable(['backticks', 'emphasis', 'strikethrough', 'link']).disable('text');
md.inline.ruler.before('backticks', 'literal', literalBackticks);
md.inline.ruler.push('spoiler', spoilerMarker);
md.inline.ruler2.after('balance_pairs', 'spoiler', spoilerPairs);

/** literalBackticks skips the typed backticks that do not start code. */
function literalBackticks(state: StateInline, silent: boolean): boolean {
  const { src, pos } = state;
  const length = src[pos] === '`' && !isExplicit(state.env, pos) ? literalLength(src, pos) : 0;
  if (!silent) state.pending += src.slice(pos, pos + length);
  state.pos += length;
  return length > 0;
}

const pipe = 0x7c;

function spoilerMarker(state: StateInline, silent: boolean): boolean {
  if (silent || state.src[state.pos] !== '|') return false;
  const { length, can_open: open, can_close: close } = state.scanDelims(state.pos, true);
  for (let left = length; left > 0; left -= 2) {
    state.push('text', '', 0).content = left > 1 ? '||' : '|';
    if (left > 1)
      state.delimiters.push({ marker: pipe, length: 0, token: state.tokens.length - 1, end: -1, open, close });
  }
  state.pos += length;
  return true;
}

function spoilerPairs(state: StateInline) {
  const spoiler = { type: 'spoiler', tag: 'spoiler', markup: '||', content: '' };
  for (const all of [state.delimiters, ...state.tokens_meta.map((meta) => meta?.delimiters ?? [])]) {
    for (const { marker, token, end } of all) {
      if (marker !== pipe || end < 0) continue;
      Object.assign(state.tokens[token]!, spoiler, { nesting: 1 });
      Object.assign(state.tokens[all[end]!.token]!, spoiler, { nesting: -1 });
    }
  }
}

type Range = [from: number, to: number];
const rangeOf = ({ offset = 0, length = 0 }: TextEntity): Range => [offset, offset + length];

/** A Match is a formatted range of the source, and the markers to delete for it. */
interface Match {
  type: string;
  value?: string;
  range: Range;
  cuts: Range[];
}

/** linkTarget parses the "](url)" at `at`. It returns undefined unless the URL is safe to open. */
function linkTarget(text: string, at: number) {
  const { ok, str, pos } = md.helpers.parseLinkDestination(text, at + 2, text.length);
  if (!ok || text[pos] !== ')') return undefined;
  const url = isSafeUrl(str) ? str : findLinks(str).find((l) => l.to - l.from === str.length)?.url;
  return url ? { url, end: pos + 1 } : undefined;
}

/** protect returns a text of the same length, with a letter in place of each character that must not be a marker. */
function protect({ text, marks = [] }: RichText, explicit: Set<number>): string {
  const units = text.split('');
  const hide = ([from, to]: Range) => {
    for (const { index } of text.slice(from, to).matchAll(markup))
      if (!explicit.has(from + index)) units[from + index] = 'x';
  };
  for (const mark of marks) if (mark.type === 'mention' || mark.type === 'literal') hide(rangeOf(mark));
  for (const { from, to } of findLinks(text)) {
    const closing = text.slice(from, to).search(/(\*\*|\|\||~~)(?![\w/])|_$/); // These end the formatting around a URL.
    hide([from, closing < 0 ? to : from + closing]);
  }
  for (const at of emoticonMarkers(text)) hide([at, at + 1]);
  for (const { index } of text.matchAll(/\]\(/g)) if (!linkTarget(text, index)) units[index + 1] = '{';
  return units.join('');
}

/** codeAt matches the code span or block that `fence` opens at `from`. */
function codeAt(source: string, from: number, fence: string): Match {
  const closing = new RegExp(`(?<!\`)\`{${fence.length}}(?!\`)`, 'g');
  const start = from + fence.length;
  closing.lastIndex = start;
  const end = closing.exec(source)!.index;
  const code = source.slice(start, end);
  const isBlock = fence.length > 2;
  const [head = '', language] = (isBlock && /^([\w+#.-]{1,20})? *\n(?!$)/.exec(code)) || [];
  const range: Range = [start + head.length, end - Number(isBlock && code.endsWith('\n'))];
  return enclosed(isBlock ? 'pre' : 'code', from, range, end + fence.length, language);
}

const enclosed = (type: string, from: number, range: Range, to: number, value?: string): Match => ({
  type,
  value,
  range,
  cuts: [
    [from, range[0]],
    [range[1], to],
  ],
});

/** inlineMatches locates markdown-it's tokens in the source, because they have no positions of their own. */
function inlineMatches(text: string, source: string, explicit: Set<number>): Match[] {
  const tokens: Token[] = [];
  md.inline.parse(source, md, { explicit }, tokens);
  const matches: Match[] = [];
  const open: Range[] = [];
  const afterString = stringEnds(text);
  let at = 0;
  for (const { tag, nesting, markup, content } of tokens) {
    const start = at;
    if (tag === 'code') {
      matches.push(codeAt(source, at, markup));
      at = matches.at(-1)!.cuts[1]![1];
    } else if (nesting > 0) {
      at += (markup || '[').length;
      open.push([start, at]);
    } else if (nesting < 0) {
      const [from, inner] = open.pop()!;
      const target = tag === 'a' ? linkTarget(text, at) : undefined;
      at = target?.end ?? at + markup.length;
      const isOperator = tag === 'spoiler' && afterString.has(from); // As in SQL's 'a'||b||'c'.
      const isLiteral = isOperator || (tag === 'em' && isAccidental(text, from, at));
      if (explicit.has(from) || !isLiteral)
        matches.push(enclosed(typeOfTag[tag]!, from, [inner, start], at, target?.url));
    } else at += content.length;
  }
  return matches;
}

/** quoteMatches finds runs of lines that start with "> " outside code. Quotes do not nest. */
function quoteMatches(source: string, inline: Match[]): Match[] {
  const units = source.split('');
  for (const { type, cuts } of inline) if (type === 'code' || type === 'pre') units.fill('x', cuts[0]![0], cuts[1]![1]);
  return [...units.join('').matchAll(/^> +\S.*(?:\n>(?: .*)?$)*/gm)].map(({ 0: lines, index }) => ({
    type: 'quote',
    range: [index, index + lines.length],
    cuts: [...lines.matchAll(/^> ?/gm)].map((m): Range => [index + m.index, index + m.index + m[0].length]),
  }));
}

/** findFormatting returns the formatted ranges of a text field's contents. */
export function findFormatting(written: RichText): Match[] {
  const { text, marks = [] } = written;
  if (text.length > maxSourceLength || text.search(markup) < 0) return [];
  const explicit = new Set<number>();
  for (const [from, to] of marks.filter((m) => m.type === 'marker').map(rangeOf))
    for (let i = from; i < to; i++) explicit.add(i);
  const source = protect(written, explicit);
  const inline = inlineMatches(text, source, explicit).filter((m) => text.slice(...m.range).trim());
  return [...quoteMatches(source, inline), ...inline];
}

/** parseMarkdown converts a text field's contents to a message. Existing entities, such as mentions, are kept. */
export function parseMarkdown(typed: RichText): RichText {
  const written = trimmed(typed);
  const matches = findFormatting(written);
  const units = written.text.split('');
  for (const cut of matches.flatMap((m) => m.cuts)) units.fill('', ...cut);
  const offsets = [0]; // Maps source offsets to message offsets.
  for (const unit of units) offsets.push(offsets.at(-1)! + unit.length);
  const kept = asTyped(written).marks!;
  const entities = [...matches, ...kept.map((m) => ({ ...m, range: rangeOf(m) }))].map(
    ({ type, value, range: [from, to] }) => entity(type!, offsets[from]!, offsets[to]!, value),
  );
  const text = units.join('');
  return { text, marks: flatten(nestEntities({ text, entities })).map((s) => entity(s.type, s.from, s.to, s.value)) };
}

/** asTyped converts a text field's contents to a message without reading any markers. It keeps mentions. */
export const asTyped = (typed: RichText): RichText => {
  const { text, marks = [] } = trimmed(typed);
  return { text, marks: marks.filter((m) => m.type !== 'marker' && m.type !== 'literal') };
};

const entity = (type: string, from: number, to: number, value?: string): TextEntity => ({
  type,
  offset: from,
  length: to - from,
  ...(value && { value }),
});

function markersOf({ type, value = '' }: Span): [open: string, close: string] | undefined {
  if (type === 'link') return ['[', `](${value})`];
  if (type === 'pre') return [`\`\`\`${value}\n`, '\n```'];
  if (type === 'quote') return ['> ', ''];
  const marker = Object.hasOwn(markers, type) && markers[type as keyof typeof markers];
  return marker ? [marker, marker] : undefined;
}

/**
 * toMarkdown prepares a message for editing. If Markdown cannot express the message exactly, its entities
 * are kept without visible markers.
 */
export function toMarkdown(message: Text): RichText {
  const { text = '', entities = [] } = message;
  const marks: TextEntity[] = [];
  let out = '';
  const writeMarker = (marker = '') => {
    if (/^[*~|`]/.test(marker)) marks.push(entity('marker', out.length, out.length + marker.length));
    out += marker;
  };
  const write = (from: number, to: number, spans: Span[], newline: string) => {
    for (const span of spans) {
      out += text.slice(from, span.from).replaceAll('\n', newline);
      const [start, around] = [out.length, markersOf(span)];
      writeMarker(around?.[0]);
      write(span.from, span.to, span.parts, span.type === 'quote' ? '\n> ' : newline);
      writeMarker(around?.[1]);
      if (!around) marks.push(entity(span.type, start, out.length, span.value));
      from = span.to;
    }
    out += text.slice(from, to).replaceAll('\n', newline);
  };
  write(0, text.length, nestEntities(message), '\n');
  if (sameText(asText(parseMarkdown({ text: out, marks })), message)) return { text: out, marks };
  return {
    text,
    marks: [...entities, ...[...text.matchAll(markup)].map((m) => entity('literal', m.index, m.index + 1))],
  };
}

/** previewableLinks returns the web links in a text field, except those in code or spoilers. */
export function previewableLinks(written: RichText): string[] {
  const all = flatten(spansOf(asText(parseMarkdown(written))));
  const hidden = (link: Span) => all.some((s) => s.type === 'spoiler' && s.from < link.to && link.from < s.to);
  return all.filter((s) => s.type === 'link' && hostOf(s.value ?? '') && !hidden(s)).map((s) => s.value!);
}
