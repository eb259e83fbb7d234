// Renders model output safely: it never interprets HTML or loads remote content, and always shows URLs in
// full.

import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import type { AnswerSource } from '../api/types.gen.ts';
import { spansOf } from '../messages/spans.ts';
import { renderSpans } from '../messages/message-text.tsx';
import { toChat, toComment, toTribe } from '../route.ts';
import { parseSpans, textsOf, type Block } from './markdown.ts';
import { strings } from './strings.ts';

/**
 * An answer's sources, or undefined while loading. A citation without a matching source renders as plain
 * text.
 */
type Sources = readonly AnswerSource[] | undefined;

export const Prose = ({ blocks, sources }: { blocks: readonly Block[]; sources: Sources }) => (
  <>
    {blocks.map((b, i) => (
      <ProseBlock key={i} block={b} sources={sources} />
    ))}
  </>
);

/** ProseBlock is memoized, so only the last block of a streaming answer rerenders. */
function ProseBlock({ block: b, sources }: { block: Block; sources: Sources }) {
  return useMemo(() => {
    if (b.type === 'code')
      return (
        <pre dir="ltr">
          <code>{b.text}</code>
        </pre>
      );
    if (b.type === 'table') return <Table rows={b.rows} sources={sources} />;
    if (b.type !== 'list')
      return <p>{b.type === 'heading' ? <b>{spans(b.text, sources)}</b> : spans(b.text, sources)}</p>;
    const items = b.items.map((item) => <li>{spans(item, sources)}</li>);
    return b.start === undefined ? (
      <ul dir="auto">{items}</ul>
    ) : (
      <ol dir="auto" start={b.start}>
        {items}
      </ol>
    );
  }, [b.type, b.type === 'list' && b.start, textsOf(b).join('\0'), sources]);
}

/** Table is focusable so that keyboard users can scroll it horizontally. */
const Table = ({ rows: [head, ...rows], sources }: { rows: string[][]; sources: Sources }) => (
  <table dir="auto" tabIndex={0}>
    <thead>
      <tr>{head!.map((cell) => (cell ? <th scope="col">{spans(cell, sources)}</th> : <td />))}</tr>
    </thead>
    <tbody>
      {rows.map((cells) => (
        <tr>
          {cells.map((cell) => (
            <td>{spans(cell, sources)}</td>
          ))}
        </tr>
      ))}
    </tbody>
  </table>
);

function spans(text: string, sources: Sources): ComponentChildren {
  return parseSpans(text).map((s, i, all) => {
    switch (s.type) {
      case 'code':
        return <code>{s.text}</code>;
      case 'bold':
        return <b>{spans(s.text, sources)}</b>;
      case 'italic':
        return <em>{spans(s.text, sources)}</em>;
      case 'sources':
        return s.numbers.every((n) => !sources || sources[n - 1])
          ? s.numbers.map((n) => mark(n, sources?.[n - 1]))
          : s.text;
      default:
        /** A nonbreaking space keeps a citation on the same line as the preceding word. */
        return linked(all[i + 1]?.type === 'sources' ? s.text.replace(/ $/, '\u00a0') : s.text);
    }
  });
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
