import { expect, test } from 'vitest';
import type { MessageSent } from '@kith/sdk/types';
import type { Message } from '@kith/sdk/log';
import { forcedReply } from './markup.ts';

const ann = { user_id: 'ann', username: 'Ann_Orlova' };
const message = (seq: number, body: MessageSent, by = 'bot~quiz_bot') => ({ seq, by, body }) as Message;

test('a forced reply lasts until the user writes or gets another keyboard', () => {
  const after = (next: Message) => forcedReply({}, [message(1, { markup: { kind: 'FORCE_REPLY' } }), next], ann);
  expect(after(message(2, {}, 'bob'))).toBe(1);
  expect(after(message(2, { markup: { kind: 'INLINE_KEYBOARD' } }))).toBe(1);
  expect(after(message(2, {}, 'ann'))).toBeUndefined();
  expect(after(message(2, { markup: { kind: 'REMOVE_KEYBOARD' } }))).toBeUndefined();
});

test('in a group, a selective forced reply applies only to the users that it addresses', () => {
  const forced = (body: MessageSent, peer?: string) =>
    forcedReply({ peer }, [message(1, { ...body, markup: { kind: 'FORCE_REPLY', selective: true } })], ann);
  expect(forced({}, 'bot~quiz_bot')).toBe(1);
  expect(forced({ replied_by: 'ann' })).toBe(1);
  expect(forced({ content: { text: { text: 'Your turn, @ann_orlova' } } })).toBe(1);
  expect(forced({ replied_by: 'bob', content: { text: { text: '@ann_orlova2' } } })).toBeUndefined();
});
