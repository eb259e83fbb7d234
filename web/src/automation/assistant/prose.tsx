// Renders model output safely: it never interprets HTML or loads remote content, and always shows URLs in
// full.

import { h, type ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import type { AnswerSource } from '@kith/sdk/types';
import { CodeBlock } from '../../components/text/formatted.tsx';
import { plainText, type MarkdownElement, type MarkdownNode } from '../../components/text/markdown-tree.ts';
import { spansOf } from '@kith/sdk/rich-text/spans';
import { renderSpans } from '../../components/text/message-text.tsx';
import { toChat, toComment, toTribe } from '../../route.ts';
import { citationsIn } from './markdown.ts';
import { strings } from './strings.ts';

/**
 * An answer's sources, or undefined while loading. A citation without a matching source renders as plain
 * text. A source's message is loaded as the viewer, never taken from the answer.
 */
type Sources = readonly AnswerSource[] | undefined;

export const Prose = ({ blocks, sources }: { blocks: readonly MarkdownNode[]; sources: Sources }) => (
  <>
    {blocks.map((b, i) => (
      <ProseBlock key={i} block={b} sources={sources} />
    ))}
  </>
);

/** ProseBlock is memoized, so only the last block of a streaming answer rerenders. */
function ProseBlock({ block, sources }: { block: MarkdownNode; sources: Sources }) {
  return useMemo(() => <>{render([block], sources)}</>, [JSON.stringify(block), sources]);
}

function render(nodes: MarkdownNode[], sources: Sources): ComponentChildren {
  return nodes.map((node, i) => {
    if (typeof node !== 'string') return element(node, sources);
    const next = nodes[i + 1];
    // A nonbreaking space keeps a citation on the same line as the preceding word.
    return linked(typeof next === 'object' && next.tag === 'cite' ? node.replace(/ $/, '\u00a0') : node);
  });
}

function element(node: MarkdownElement, sources: Sources): ComponentChildren {
  const { tag, value } = node;
  if (tag === 'pre') return <CodeBlock code={plainText(node)} language={value} />;
  if (tag === 'code') return <code dir="ltr">{plainText(node)}</code>;
  if (tag === 'cite') {
    const numbers = citationsIn([node]);
    return numbers.every((n) => !sources || sources[n - 1])
      ? numbers.map((n) => mark(n, sources?.[n - 1]))
      : plainText(node);
  }
  const children = render(node.children, sources);
  switch (tag) {
    case 'think':
      return (
        <details class="soft">
          <summary>{strings.reasoning}</summary>
          <p>{children}</p>
        </details>
      );
    case 'strong':
      return <b>{children}</b>;
    case 'blockquote':
      return (
        <blockquote class="block-quote" dir="auto">
          {children}
        </blockquote>
      );
    case 'ul':
      return <ul dir="auto">{children}</ul>;
    case 'ol':
      return (
        <ol dir="auto" start={Number(value || 1)}>
          {children}
        </ol>
      );
    case 'table': // Focusable, so that keyboard users can scroll it horizontally.
      return (
        <table dir="auto" tabIndex={0}>
          {children}
        </table>
      );
    case 'th':
      return plainText(node) ? <th scope="col">{children}</th> : <td />;
    default:
      return /^h\d/.test(tag) ? (
        <p>
          <b>{children}</b>
        </p>
      ) : (
        h(tag, null, children)
      );
  }
}

const linked = (text: string) => renderSpans(text, 0, text.length, spansOf({ text }));

/** toSource returns the URL of a cited message or comment. */
export const toSource = ({ conversation_id, seq, parent_id, post }: AnswerSource) =>
  parent_id ? toComment(toTribe(parent_id, post!), seq) : toChat(conversation_id!, seq);

/**
 * mark renders a citation. It has no link while the source is redacted, as it is for other members until
 * it is cited.
 */
const mark = (n: number, source?: AnswerSource) =>
  source?.seq ? (
    <a class="ref" tabIndex={-1} href={toSource(source)} aria-label={strings.source(n)}>
      {n}
    </a>
  ) : (
    <span class="ref">{n}</span>
  );
