// Parses a subset of Markdown: paragraphs, headings, lists, tables, emphasis, code and citations. Anything
// else is plain text. Model output is untrusted, so the parser runs in linear time and never creates
// links.

export type Block =
  | { type: 'paragraph' | 'heading' | 'code'; text: string }
  | { type: 'list'; start?: number; items: string[] } // `start` is set for ordered lists.
  | { type: 'table'; rows: string[][] }; // The first row is the header.

export type Span =
  | { type: 'text' | 'code' | 'bold' | 'italic'; text: string }
  | { type: 'sources'; numbers: number[]; text: string };

const fence = /^ {0,8}```/;
const item = /^ {0,8}(?:[-*•]|(\d{1,4})[.)]) +/;
const heading = /^ {0,8}#{1,6} +/;
const row = /^ {0,8}\|/;
const underHead = /^ {0,8}\|[ :]*-[-:| ]*$/;

/** The maximum number of table columns. Extra cells are merged into the last column. */
const mostColumns = 12;

function cellsOf(line: string, columns = mostColumns): string[] {
  const all = line
    .trim()
    .replace(/^\||(?<!\\)\|$/g, '')
    .split(/(?<!\\)\|/)
    .map((cell) => cell.trim().replaceAll('\\|', '|'));
  return all.length > columns ? [...all.slice(0, columns - 1), all.slice(columns - 1).join(' | ')] : all;
}

/** Bidirectional control characters, which could disguise one URL as another. */
const turning = /[\u202a-\u202e\u2066-\u2069]/g;

/**
 * withoutUnseen strips invisible characters from URLs, where they could be used to exfiltrate chat
 * content. They are kept elsewhere, because emoji and some scripts need them.
 */
const withoutUnseen = (text: string) =>
  text.replace(/(?:https?:\/\/|www\.)[^ \n]+/giu, (address) =>
    address.replace(/\p{Default_Ignorable_Code_Point}/gu, ''),
  );

/**
 * The maximum number of blocks, list items and cells. The remaining text becomes one paragraph, so that a
 * huge answer cannot freeze the page.
 */
export const maxParts = 1000;

export function parseBlocks(text: string): Block[] {
  const blocks: Block[] = [];
  const lines = withoutUnseen(text.replace(turning, '')).split(/\r?\n/);
  let open: Block | undefined;
  let parts = 0;
  const begin = <B extends Block>(block: B) => {
    blocks.push(block);
    parts++;
    return block;
  };
  for (const [i, line] of lines.entries()) {
    if (parts >= maxParts) return [...blocks, { type: 'paragraph', text: lines.slice(i).join('\n') }];
    const listed = item.exec(line);
    if (fence.test(line)) open = open?.type === 'code' ? undefined : begin({ type: 'code', text: '' });
    else if (open?.type === 'code') open.text += open.text ? `\n${line}` : line;
    else if (!line.trim()) open = undefined;
    else if (row.test(line) && (open?.type === 'table' || underHead.test(lines[i + 1] ?? ''))) {
      if (underHead.test(line) && open?.type === 'table') continue;
      const table = open?.type === 'table' ? open : begin<Block & { type: 'table' }>({ type: 'table', rows: [] });
      table.rows.push(cellsOf(line, table.rows[0]?.length));
      open = table;
      parts += table.rows[0]!.length;
    } else if (listed) {
      const start = listed[1] ? Number(listed[1]) : undefined;
      const list =
        open?.type === 'list' && (open.start === undefined) === (start === undefined)
          ? open
          : begin<Block & { type: 'list' }>({ type: 'list', start, items: [] });
      list.items.push(line.slice(listed[0].length));
      open = list;
      parts++;
    } else if (heading.test(line)) open = void begin({ type: 'heading', text: line.replace(heading, '') });
    else if (open?.type === 'paragraph') open.text += `\n${line}`;
    else if (open?.type === 'list' && line.startsWith(' ')) open.items[open.items.length - 1] += `\n${line.trim()}`;
    else open = begin({ type: 'paragraph', text: line.trimStart() });
  }
  return blocks;
}

/**
 * Matches inline markup. Every pattern has a length limit, so unclosed delimiters cannot cause quadratic
 * scanning.
 */
const marked =
  /`([^`\n]{1,500})`|\*\*([^*\n]{1,500})\*\*|(?<![\p{L}\p{N}*])\*([^*\s][^*\n]{0,200})\*(?![\p{L}\p{N}*])|\[(\d{1,4}(?:, ?\d{1,4}){0,9})\]|!?\[([^[\]\n]{0,200})\]\((https?:[^\s()]{1,500})\)/gu;

/** The maximum number of formatted spans per block. */
export const maxSpans = 200;

/** parseSpans splits text into inline spans. Links and images become plain text in the form "label (URL)". */
export function parseSpans(text: string): Span[] {
  const spans: Span[] = [];
  let done = 0;
  for (const { 0: all, 1: code, 2: bold, 3: italic, 4: numbers, 5: words, 6: address, index } of text.matchAll(
    marked,
  )) {
    if (spans.length >= maxSpans) break;
    if (index > done) spans.push({ type: 'text', text: text.slice(done, index) });
    spans.push(
      code
        ? { type: 'code', text: code }
        : bold
          ? { type: 'bold', text: bold }
          : italic
            ? { type: 'italic', text: italic }
            : numbers
              ? { type: 'sources', numbers: numbers.split(',').map(Number), text: all }
              : { type: 'text', text: words && words !== address ? `${words} (${address})` : address! },
    );
    done = index + all.length;
  }
  return done < text.length ? [...spans, { type: 'text', text: text.slice(done) }] : spans;
}

/** citationsIn returns the distinct source numbers cited in `blocks`, in order of appearance. */
export function citationsIn(blocks: readonly Block[]): number[] {
  const within = (text: string): number[] =>
    parseSpans(text).flatMap((s) =>
      s.type === 'sources' ? s.numbers : s.type === 'bold' || s.type === 'italic' ? within(s.text) : [],
    );
  return [...new Set(blocks.flatMap((b) => (b.type === 'code' ? [] : textsOf(b))).flatMap(within))];
}

export const textsOf = (b: Block): string[] =>
  b.type === 'list' ? b.items : b.type === 'table' ? b.rows.flat() : [b.text];
