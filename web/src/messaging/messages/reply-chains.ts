// Groups messages by the chain of their replies. The server cannot see replies in an encrypted group, so this is how
// such a group has threads.

import type { Message } from '@kith/sdk/log';

/** countReplies returns the number of direct and indirect replies to the first message of each chain, by its seq. */
export function countReplies(messages: readonly Message[]): Map<number, number> {
  const roots = new Map<number, number>();
  const counts = new Map<number, number>();
  for (const { seq, body } of messages) {
    if (!body.reply_to) continue;
    const root = roots.get(body.reply_to) ?? body.reply_to;
    roots.set(seq, root);
    if (!body.revoked) counts.set(root, (counts.get(root) ?? 0) + 1);
  }
  return counts;
}

/** repliesTo returns the direct and indirect replies to a message. `messages` must be in ascending order. */
export function repliesTo(root: number, messages: readonly Message[]): Message[] {
  const chain = new Set([root]);
  const replies: Message[] = [];
  for (const message of messages) {
    if (!chain.has(message.body.reply_to ?? 0)) continue;
    chain.add(message.seq);
    replies.push(message);
  }
  return replies;
}
