// Decides which API calls for encrypted chats may reach the server. The rules apply with or without the engine.

import type { Core } from './core.ts';
import { isConversationId } from './encrypted-pins.ts';
import type { CreateGroupRequest, OpenDirectRequest } from './types.ts';

/** contentFree matches the methods that the server handles for encrypted conversations. */
export const contentFree =
  /^(Groups|Receipts|Typing|Directs|Modes|Folders|Push|People|Profiles|Reports|Encryption|Calls)\.|^Dialogs\.(?!SetDraft)|^Messages\.(Revoke|Delete|ClearHistory)$|^Timers\.(Set)?AutoDelete$|^Search\.Members$/;

export interface ChatRequest {
  conversation_id?: number;
  to_conversation_id?: number;
}

/** chatsOf returns the chats that a request reads or writes. The server also accepts IDs as strings. */
export const chatsOf = (request: ChatRequest) =>
  [request.conversation_id, request.to_conversation_id].map(Number).filter(Boolean);

/** namesSecretChat reports whether any ID field of a request has a secret chat's ID. */
const namesSecretChat = (request: ChatRequest) =>
  chatsOf(request).some((id) => id < 0) || /[^\\]_ids?":(\[[\d,]*)?-/.test(JSON.stringify(request));

/** staysOnDevice reports whether a call must not reach the server. */
export const staysOnDevice = (method: string, request: ChatRequest, isEncrypted: (id: number) => boolean) =>
  namesSecretChat(request) || (chatsOf(request).some(isEncrypted) && !contentFree.test(method));

/**
 * createAndPin sends a request that creates a chat, and pins the chat if this device requires encryption. `verify`
 * can reject an encrypted chat before the caller learns its ID. It returns undefined for all other requests.
 */
export function createAndPin(
  { connection, encrypted, store, toError }: Core,
  method: string,
  request: object,
  verify?: (id: number, peer?: string) => Promise<unknown>,
): Promise<unknown> | undefined {
  const { name, encrypted: wanted = false, user_id: peer = '' } = request as CreateGroupRequest & OpenDirectRequest;
  const isDirect = method === 'Directs.Open';
  if (method === 'Groups.Create') encrypted.expectGroup(name, wanted);
  if (!isDirect && !(method === 'Groups.Create' && wanted)) return undefined;
  return connection.callServer(method as 'Directs.Open', request as never).then(async (reply) => {
    const { conversation_id: id = 0 } = reply;
    const isRequired = !isDirect || encrypted.requiresDirect(peer);
    if (isRequired && !isConversationId(id))
      throw await toError({ code: 'denied', reason: 'chat_mismatch', detail: 'the server returned no valid chat' });
    if (isRequired) encrypted.add(id);
    if (!encrypted.has(id)) return reply;
    store.applyPins();
    if (!isDirect && store.dialogs.peek().get(id)?.info?.name === name) encrypted.expectGroup(name, false);
    await verify?.(id, isDirect ? peer : undefined);
    return reply;
  });
}
