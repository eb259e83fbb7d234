import { find, fromPage, type Message } from '@kith/sdk/log';
import { call } from '../api/socket.ts';

/** fetchMessage returns a message's current version, or undefined if it was deleted. */
export async function fetchMessage(conversation_id: number, seq: number): Promise<Message | undefined> {
  const message = await fetchMessageOrPlaceholder(conversation_id, seq);
  return message?.body.revoked ? undefined : message;
}

/** fetchMessageOrPlaceholder is like fetchMessage, but also returns a message that was deleted for everyone. */
export const fetchMessageOrPlaceholder = async (conversation_id: number, seq: number): Promise<Message | undefined> =>
  find(fromPage(await call('Messages.History', { conversation_id, around: seq, limit: 1 })), seq);
