import type { Message } from '@kith/sdk/log';
import { expect, test } from 'vitest';
import { countReplies, repliesTo } from './reply-chains.ts';

const message = (seq: number, reply_to?: number, revoked?: boolean) =>
  ({ seq, body: { reply_to, revoked } }) as Message;
const chat = [message(1), message(2), message(3, 1), message(4, 2), message(5, 3, true), message(6, 5), message(7)];

test('a chain is counted at its first message, without deleted replies', () => {
  expect([...countReplies(chat)]).toEqual([
    [1, 2],
    [2, 1],
  ]);
});

test('the replies to a message include the replies to those replies', () => {
  const seqs = (root: number) => repliesTo(root, chat).map((m) => m.seq);
  expect(seqs(1)).toEqual([3, 5, 6]);
  expect(seqs(5)).toEqual([6]);
  expect(seqs(7)).toEqual([]);
});
