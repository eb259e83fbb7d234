// Presents the messages and polls in the outbox as pending messages.

import type { Content } from '@kith/sdk/types';
import { outbox, type OutboxItem } from './outbox.ts';

const is = <M extends OutboxItem['method']>(sending: OutboxItem, method: M): sending is OutboxItem<M> =>
  sending.method === method;

/** contentOf returns an outbox item's content, or undefined if it is not a message or poll. */
export function contentOf(sending: OutboxItem): Content | undefined {
  if (is(sending, 'Messages.Send')) return sending.request.content;
  if (!is(sending, 'Polls.Create')) return undefined;
  const { question = '', options = [] } = sending.request;
  const text = [question, ...options.map((option, i) => `${i + 1}. ${option}`)].join('\n'); // Matches the server's fallback text.
  return { text: { text, entities: [{ type: 'poll', length: question.length }] } };
}

/** pendingMessages returns a conversation's unsent messages and polls as Messages.Send items. */
export const pendingMessages = (conversation: number): OutboxItem<'Messages.Send'>[] =>
  outbox.value.flatMap((sending) => {
    const content = sending.request.conversation_id === conversation ? contentOf(sending) : undefined;
    return content
      ? [
          {
            ...sending,
            method: 'Messages.Send',
            request: { ...(is(sending, 'Messages.Send') && sending.request), conversation_id: conversation, content },
          },
        ]
      : [];
  });
