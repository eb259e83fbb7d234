// Renders message text with links, mentions and formatting. User input is never interpreted as HTML.

import type { ComponentChildren } from 'preact';
import type { Text as Said } from '@kith/sdk/types';
import { toUsername } from '../../route.ts';
import { me } from '../../store/state.ts';
import { CodeBlock, Spoiler, TextLink } from './formatted.tsx';
import { spansOf, type Span } from '@kith/sdk/rich-text/spans';
import { openPerson } from '../../slots/people.ts';

/** TextActions makes hashtags and bot commands clickable. By default, they render as plain text. */
export interface TextActions {
  tagged?: (tag: string) => string; // Returns a hashtag's URL.
  onCommand?: (command: string) => void;
}

export function MessageText({ said, ...actions }: { said: Said } & TextActions) {
  const text = said.text ?? '';
  return (
    <span class={isEmoji(text) ? 'message-text big' : 'message-text'}>
      {renderSpans(text, 0, text.length, spansOf(said, Boolean(actions.onCommand)), actions)}
    </span>
  );
}

const blocks = ['pre', 'quote', 'list', 'item'];

/** renderSpans renders the range [from, to) of `text` with its nested spans. */
export function renderSpans(
  text: string,
  from: number,
  to: number,
  parts: readonly Span[],
  actions: TextActions = {},
): ComponentChildren {
  const out: ComponentChildren[] = [];
  for (const part of parts) {
    out.push(
      text.slice(from, part.from),
      mark(part, text.slice(part.from, part.to), renderSpans(text, part.from, part.to, part.parts, actions), actions),
    );
    from = part.to;
    if (blocks.includes(part.type) && text[from] === '\n') from++; // A block ends its own line.
  }
  return [...out, text.slice(from, to)];
}

/** mark renders a span. `dir` isolates it, so that it keeps its order and does not set the paragraph's direction. */
function mark(
  { type, value, from, parts }: Span,
  text: string,
  inner: ComponentChildren,
  { tagged, onCommand }: TextActions,
): ComponentChildren {
  switch (type) {
    case 'username':
      return (
        <a class="mention" dir="auto" tabIndex={-1} href={toUsername(text.slice(1))}>
          {inner}
        </a>
      );
    case 'hashtag':
      return tagged && isHashtag(text) ? (
        <a class="mention" dir="auto" href={tagged(text.slice(1))}>
          {inner}
        </a>
      ) : (
        inner
      );
    case 'command': // A sender can give any range this type.
      return onCommand && /^\/[\w@]+$/.test(text) ? (
        <button class="mention" dir="auto" tabIndex={-1} onClick={() => onCommand(text)}>
          {inner}
        </button>
      ) : (
        inner
      );
    case 'mention_all':
      return (
        <span class="me" dir="auto">
          {inner}
        </span>
      );
    case 'mention':
      return value === me.value ? (
        <span class="me" dir="auto">
          {inner}
        </span>
      ) : value ? (
        <button class="mention" dir="auto" tabIndex={-1} onClick={() => void openPerson(value)}>
          {inner}
        </button>
      ) : (
        inner
      );
    case 'bold':
      return <b>{inner}</b>;
    case 'italic':
      return <em>{inner}</em>;
    case 'underline':
      return <u>{inner}</u>;
    case 'strike':
      return <s>{inner}</s>;
    case 'code':
      return <code dir="ltr">{inner}</code>;
    case 'pre':
      return (
        <CodeBlock code={text} language={value}>
          {parts.length ? inner : undefined}
        </CodeBlock>
      );
    case 'list':
      return (
        <span class="text-list" role="list">
          {inner}
        </span>
      );
    case 'item':
      return (
        <span role="listitem" dir="auto" style={{ '--indent': value?.search(/\S/) }}>
          {inner}
        </span>
      );
    case 'item_marker':
      return <span class="item-marker">{text.trimStart().replace(/^[-*]/, '•')}</span>;
    case 'quote':
      return (
        <span class="block-quote" dir="auto">
          {inner}
        </span>
      );
    case 'spoiler':
      return <Spoiler key={`${from} ${text}`}>{inner}</Spoiler>;
    case 'link':
      return (
        <TextLink url={value ?? text} text={text}>
          {inner}
        </TextLink>
      );
    default:
      return inner;
  }
}

/**
 * isHashtag validates a hashtag entity. A sender can mark any range, including a lone surrogate, which
 * cannot be URL-encoded.
 */
const isHashtag = (text: string) => /^[#＃]\P{Cs}+$/u.test(text);

/**
 * isEmoji reports whether the text is just 1 to 3 emoji, which are shown enlarged. Check the length first:
 * the regex backtracks catastrophically on long input.
 */
const isEmoji = (text: string) =>
  text.length < 30 &&
  /^(\p{Extended_Pictographic}(\u200d|\ufe0f|\p{Emoji_Modifier}|\p{Extended_Pictographic})*\s*){1,3}$/u.test(text);
