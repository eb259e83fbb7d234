// The little formatting that a model's text may have: paragraphs, lists, tables, bold, code and marks of sources. Everything
// else stays text. The model may be hostile, so the time is linear in the length, and nothing here makes an address.

export type Block =
  | { type: 'paragraph' | 'heading' | 'code'; text: string }
  | { type: 'list'; start?: number; items: string[] } // With a start, its items have numbers.
  | { type: 'table'; rows: string[][] }; // The first row is its head.

export type Span =
  | { type: 'text' | 'code' | 'bold' | 'italic'; text: string }
  | { type: 'sources'; numbers: number[]; text: string };

const fence = /^ {0,8}```/;
const item = /^ {0,8}(?:[-*•]|(\d{1,4})[.)]) +/;
const heading = /^ {0,8}#{1,6} +/;
const row = /^ {0,8}\|/;
const underHead = /^ {0,8}\|[ :]*-[-:| ]*$/;

/** A table has at most so many columns. What is left over stays in the last one. */
const mostColumns = 12;

function cellsOf(line: string, columns = mostColumns): string[] {
  const all = line
    .trim()
    .replace(/^\||(?<!\\)\|$/g, '')
    .split(/(?<!\\)\|/)
    .map((cell) => cell.trim().replaceAll('\\|', '|'));
  return all.length > columns ? [...all.slice(0, columns - 1), all.slice(columns - 1).join(' | ')] : all;
}

/** Characters that turn the order of letters round could make an address read as another one. */
const turning = /[\u202a-\u202e\u2066-\u2069]/g;

/** Characters that cannot be seen could carry a chat away in an address that looks short. Elsewhere, emoji and some scripts need them. */
const withoutUnseen = (text: string) =>
  text.replace(/(?:https?:\/\/|www\.)[^ \n]+/giu, (address) =>
    address.replace(/\p{Default_Ignorable_Code_Point}/gu, ''),
  );

/** So many blocks, items and cells are formatted. The rest is one paragraph: a page with 60,000 of them would freeze. */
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

/** Each kind has a longest length, so that no mark that is never closed makes the search begin again and again. */
const marked =
  /`([^`\n]{1,500})`|\*\*([^*\n]{1,500})\*\*|(?<![\p{L}\p{N}*])\*([^*\s][^*\n]{0,200})\*(?![\p{L}\p{N}*])|\[(\d{1,4}(?:, ?\d{1,4}){0,9})\]|!?\[([^[\]\n]{0,200})\]\((https?:[^\s()]{1,500})\)/gu;

/** So many spans of a block are formatted. */
export const maxSpans = 200;

/** parseSpans cuts a text at its marks. A link or an image becomes its words with its whole address behind them. */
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

/** citationsIn returns the numbers of the sources that a text names, each once, in their order. */
export function citationsIn(blocks: readonly Block[]): number[] {
  const within = (text: string): number[] =>
    parseSpans(text).flatMap((s) =>
      s.type === 'sources' ? s.numbers : s.type === 'bold' || s.type === 'italic' ? within(s.text) : [],
    );
  return [...new Set(blocks.flatMap((b) => (b.type === 'code' ? [] : textsOf(b))).flatMap(within))];
}

export const textsOf = (b: Block): string[] =>
  b.type === 'list' ? b.items : b.type === 'table' ? b.rows.flat() : [b.text];
