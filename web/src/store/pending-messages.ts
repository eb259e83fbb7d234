// What the person says, while it is on its way: messages, and polls, which are messages, too.

import type { Content } from '../api/types.gen.ts';
import { outbox, type OutboxItem } from './outbox.ts';

const is = <M extends OutboxItem['method']>(sending: OutboxItem, method: M): sending is OutboxItem<M> =>
  sending.method === method;

/** contentOf is what others will read; undefined: nothing is said. */
export function contentOf(sending: OutboxItem): Content | undefined {
  if (is(sending, 'Messages.Send')) return sending.request.content;
  if (!is(sending, 'Polls.Create')) return undefined;
  const { question = '', options = [] } = sending.request;
  const text = [question, ...options.map((option, i) => `${i + 1}. ${option}`)].join('\n'); // As the server writes it.
  return { text: { text, entities: [{ type: 'poll', length: question.length }] } };
}

/** pendingMessages is everything that is on its way in a conversation, as messages. */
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
