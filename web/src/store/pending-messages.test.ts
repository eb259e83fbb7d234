import { beforeEach, expect, it } from 'vitest';
import { kith } from '../api/client.ts';
import type { OutboxItem } from './outbox.ts';
import { pendingMessages } from './pending-messages.ts';

const sending = (method: string, request: object) =>
  ({ id: method, method, request: { conversation_id: 7, ...request }, at: 1 }) as unknown as OutboxItem;

beforeEach(() => {
  kith.core.outbox.items.value = [
    sending('Messages.Send', { content: { text: { text: 'Hi' } }, reply: { seq: 3 } }),
    sending('Polls.Create', { question: 'Когда?', options: ['Mon', 'Tue'] }),
    sending('Reactions.React', { emoji: ['👍'] }),
    sending('Messages.Send', { conversation_id: 8, content: { text: { text: 'elsewhere' } } }),
  ];
});

it('messages and polls are on their way in their conversation, a poll as the text that the server makes of it', () => {
  expect(pendingMessages(7).map((s) => s.request)).toEqual([
    { conversation_id: 7, content: { text: { text: 'Hi' } }, reply: { seq: 3 } },
    {
      conversation_id: 7,
      content: { text: { text: 'Когда?\n1. Mon\n2. Tue', entities: [{ type: 'poll', length: 6 }] } },
    },
  ]);
});
