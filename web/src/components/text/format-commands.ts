// The commands behind the formatting toolbar and shortcuts. They insert or remove Markdown markers.

import { replace, type RichText } from './entities.ts';
import { findFormatting, markers } from './markdown.ts';

export type Format = keyof typeof markers | 'quote' | 'link';

/** Selected is a text field's contents and its selection. */
export interface Selected extends RichText {
  from: number;
  to: number;
}

/** toggleFormat formats the selection, or removes the format if the selection already has it. */
export function toggleFormat(field: Selected, format: Format): Selected {
  const { text, marks = [] } = field;
  const selection = text.slice(field.from, field.to);
  let from = field.to - selection.trimStart().length; // Markers must touch the text.
  let to = from + selection.trim().length;
  for (const { type, offset = 0, length = 0 } of marks) {
    if (type === 'mention' && offset < to && from < offset + length)
      [from, to] = [Math.min(from, offset), Math.max(to, offset + length)];
  }
  const next = { text, marks, from, to };

  const existing = findFormatting(field).find(({ type, range, cuts }) => {
    const [start, end] = from === to ? range : [cuts[0]![0], Math.max(range[1], cuts.at(-1)![1])];
    return (type === 'pre' ? 'code' : type) === format && start <= from && to <= end;
  });
  if (existing) {
    const [closing, end] = existing.cuts.at(-1)!;
    if (from === closing && format !== 'quote') return { ...next, from: end, to: end }; // Continue without the format.
    return existing.cuts.reduceRight<Selected>((s, [a, b]) => splice(s, a, b, ''), next);
  }

  const lineStart = text.slice(0, from).lastIndexOf('\n') + 1;
  if (format === 'quote') {
    const lines = [...text.slice(lineStart, to).matchAll(/^/gm)].map((m) => lineStart + m.index);
    return lines.reduceRight<Selected>((s, at) => splice(s, at, at, '> '), next);
  }
  if (format === 'link') {
    const linked = wrap(next, '[', '](https://)');
    return { ...linked, from: linked.to + ']('.length, to: linked.to + '](https://'.length }; // Pasting replaces it.
  }
  if (format === 'code' && /[\n`]/.test(selection.trim()))
    return wrap({ ...next, from: text.slice(lineStart, from).trim() ? from : lineStart }, '```\n', '\n```');
  const marker = markers[format];
  if (from === to && marks.some((m) => m.type === 'marker' && m.offset === to) && text.startsWith(marker, to)) {
    // The caret is before a closing marker, but after a space or the opening marker.
    const end = text.slice(0, to).trimEnd().length;
    if (text.endsWith(marker, to)) return splice(next, to - marker.length, to + marker.length, '');
    if (end < to) {
      const moved = splice(splice(next, to + marker.length, to + marker.length, text.slice(end, to)), end, to, '');
      return { ...moved, from: to + marker.length, to: to + marker.length };
    }
  }
  const wrapped = wrap(next, marker, marker);
  const added = [from, wrapped.to].map((offset) => ({ type: 'marker', offset, length: marker.length }));
  return { ...wrapped, marks: [...wrapped.marks!, ...added] };
}

/** splice replaces a range, and keeps the same text selected. */
function splice(field: Selected, from: number, to: number, words: string): Selected {
  const move = (at: number) => (at < from ? at : Math.max(at, to) + words.length - (to - from));
  return { ...replace(field, from, to, words), from: move(field.from), to: move(field.to) };
}

const wrap = (field: Selected, open: string, close: string) =>
  splice({ ...field, ...replace(field, field.to, field.to, close) }, field.from, field.from, open);
