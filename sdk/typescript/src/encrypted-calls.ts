// Decides which API calls for encrypted chats may reach the server. The rules apply with or without the engine.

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
