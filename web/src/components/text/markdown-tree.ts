// Parses a whole Markdown document, such as an assistant's answer or the terms, into a tree. HTML stays text.

import type { Token } from 'markdown-it';
import { createParser } from './markdown-parser.ts';

export type MarkdownNode = string | MarkdownElement;

export interface MarkdownElement {
  tag: string; // The HTML tag. An image becomes a link.
  value?: string; // A link's URL, a code block's language, or an ordered list's first number.
  children: MarkdownNode[];
}

/** A document with more elements or deeper nesting is shown as plain text, so that it cannot freeze the page. */
const maxElements = 5000;
const maxDepth = 20;

// A reference definition would hide a line such as "[1]: https://example.com".
const md = createParser('default').disable(['reference', 'code']);

export function parseDocument(text: string): MarkdownNode[] {
  const stack: MarkdownNode[][] = [[]];
  let elements = 0;
  const append = (node: MarkdownNode) => stack.at(-1)!.push(node);
  const add = (token: Token): boolean => {
    const { type, tag, content, nesting } = token;
    if (type === 'inline') return token.children!.every(add);
    if (token.hidden) return true; // A paragraph in a tight list.
    if (nesting < 0) stack.pop();
    else if (!tag || tag === 'br') {
      const before = typeof stack.at(-1)!.at(-1) === 'string' ? stack.at(-1)!.pop() : '';
      append(`${before}${tag ? '\n' : content}`);
    } else {
      const value = token.attrGet('href') ?? token.attrGet('src') ?? token.attrGet('start') ?? token.info.trim();
      const children: MarkdownNode[] = content ? [content.replace(/\n$/, '')] : [];
      append({ tag: type === 'fence' ? 'pre' : tag === 'img' ? 'a' : tag, value: String(value), children });
      if (nesting > 0) stack.push(children);
      elements++;
    }
    return elements <= maxElements && stack.length <= maxDepth;
  };
  return md.parse(text, {}).every(add) ? stack[0]! : [{ tag: 'p', children: [text] }];
}

/** plainText returns a node's text without formatting. */
export const plainText = (node: MarkdownNode): string =>
  typeof node === 'string' ? node : node.children.map(plainText).join('');
