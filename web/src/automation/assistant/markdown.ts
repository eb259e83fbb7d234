// Prepares a model's answer for display. The answer is untrusted, so links and images become plain text in
// the form "label (URL)". The tree has two additional tags: "think" for reasoning, and "cite" for citations.
//
// Anyone who can write to a chat can inject instructions into the model that reads it, and a fetched image or a disguised
// link could then leak the chat. A user who opens a displayed URL still sends the data in it.

import { parseDocument, plainText, type MarkdownNode } from '../../components/text/markdown-tree.ts';

/**
 * sanitize strips bidirectional controls, which could disguise one URL as another. It also strips invisible
 * characters from URLs, where they could exfiltrate chat content. Elsewhere, emoji and some scripts need them.
 */
const sanitize = (text: string) =>
  text
    .replace(/[\u202a-\u202e\u2066-\u2069]/g, '')
    .replace(/(?:https?:\/\/|www\.|\.[\p{L}\d-]+[/?#])[^ \n]+/giu, (url) =>
      url.replace(/\p{Default_Ignorable_Code_Point}/gu, ''),
    );

/** The limits per answer. Further citations and reasoning blocks stay plain text. */
export const maxCitations = 500;
const maxReasoningBlocks = 4;

/** Matches a code block, which is skipped, or reasoning. Either may be unfinished while the answer streams. */
const reasoning = /(?<=^|\n) *(?:```.*?(?:```|$)|<think>(.*?)(?:<\/think>|$))/gs;

export function parseAnswer(answer: string): MarkdownNode[] {
  // Some chat templates put the opening tag into the prompt.
  const text = /<think>|```|<\/think>$/m.exec(answer)?.[0] === '</think>' ? `<think>${answer}` : answer;
  let citations = 0;
  const prepare = (node: MarkdownNode): MarkdownNode[] => {
    if (typeof node === 'string')
      return sanitize(node)
        .split(/(\[\d{1,4}(?:, ?\d{1,4}){0,9}\])/)
        .reduce<MarkdownNode[]>((parts, part, i) => {
          if (i % 2 && citations++ < maxCitations) parts.push({ tag: 'cite', children: [part] });
          else parts.push(typeof parts.at(-1) === 'string' ? parts.pop() + part : part);
          return parts;
        }, []);
    if (node.tag === 'code' || node.tag === 'pre') return [{ ...node, children: [sanitize(plainText(node))] }];
    if (node.tag !== 'a') return [{ ...node, children: node.children.flatMap(prepare) }];
    const [label, url] = [plainText(node), node.value!];
    return [sanitize(label && label !== url ? `${label} (${url})` : url)];
  };
  const nodes: MarkdownNode[] = [];
  let done = 0;
  for (const m of [...text.matchAll(reasoning)].filter((m) => m[1] !== undefined).slice(0, maxReasoningBlocks)) {
    nodes.push(...parseDocument(text.slice(done, m.index)));
    if (m[1]!.trim()) nodes.push({ tag: 'think', children: [m[1]!.trim()] });
    done = m.index + m[0].length;
  }
  return [...nodes, ...parseDocument(text.slice(done))].flatMap(prepare);
}

/** citationsIn returns the distinct source numbers cited in `nodes`, in order of appearance. */
export function citationsIn(nodes: readonly MarkdownNode[]): number[] {
  const within = (node: MarkdownNode): number[] =>
    typeof node === 'string'
      ? []
      : node.tag === 'cite'
        ? plainText(node).match(/\d+/g)!.map(Number)
        : node.children.flatMap(within);
  return [...new Set(nodes.flatMap(within))];
}
