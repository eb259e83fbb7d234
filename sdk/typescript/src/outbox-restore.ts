// Keeps queued commands on their messages after the server is restored from a backup, which reuses seqs. The server
// checks each item's epoch. This module covers the two cases that need the device.

import type { Connection } from './connection.ts';
import type { KithError } from './errors.ts';
import { find, type Log } from './log.ts';
import { reasonLost, type OutboxItem } from './outbox-item.ts';

/** seqsOf returns the messages that the encryption engine would look up for an item. */
function seqsOf({ request }: OutboxItem): number[] {
  const { seq, seqs = [], reply } = request as { seq?: number; seqs?: number[]; reply?: { seq?: number } };
  return [seq ?? reply?.seq ?? [], seqs].flat();
}

/** targetsOf returns the times of an item's messages in an encrypted chat, as far as the logs have them. */
export function targetsOf(item: OutboxItem, logs: (Log | undefined)[]): OutboxItem['targets'] {
  if (!/^(Messages\.(Send|Edit|Delete)|Reactions\.React)$/.test(item.method)) return undefined;
  const found = seqsOf(item).flatMap((seq) => logs.map((log) => log && find(log, seq)).find(Boolean) ?? []);
  return found.length ? found.map(({ seq, at }) => ({ seq, at })) : undefined;
}

/**
 * reopenThread creates an item's thread again if `error` may mean that a restore has lost it. Otherwise, it throws the
 * error with which the item fails.
 */
export async function reopenThread(call: Connection['call'], { root, epoch }: OutboxItem, error: KithError) {
  if (!root || !epoch || error.reason !== 'conversation_not_found') throw error;
  await call('Threads.Open', { conversation_id: root.chat, seq: root.seq, epoch }).catch((failure: KithError) => {
    throw failure.retryable || failure.reason === reasonLost ? failure : error;
  });
}
