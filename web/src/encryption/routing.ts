// Decides which API calls for encrypted chats may reach the server. This module is in the initial bundle, so
// the rules apply before the engine has loaded.

import { call, callServer, connected, localBackend } from '../api/socket.ts';
import { hasEngineStore, isEncrypted } from '../store/encrypted.ts';
import { onEvent } from '../store/sync.ts';
import { deviceState, invoke, isSecret, isSupported } from './state.ts';

/** contentFree matches the methods that the server handles for encrypted conversations. */
const contentFree =
  /^(Groups|Receipts|Typing|Directs|Modes|Folders|Push|People|Profiles|Reports|Encryption)\.|^Dialogs\.(?!SetDraft)|^Messages\.(Revoke|Delete|ClearHistory)$|^Timers\.(Set)?AutoDelete$|^Search\.Members$/;

/** These methods also apply to local history, which can be older than the server's. */
const deletesForMe = /^Messages\.(Delete|ClearHistory)$/;

/** In these methods, a conversation only shows how the caller knows another user. */
const aboutPeople = /^(People\.|Profiles\.|Directs\.Open)/;

/** How long to wait after Keys.Status has failed, in ms. */
const retryDelay = 5000;

/** namesSecretChat reports whether any ID field of a request has a secret chat's ID. */
const namesSecretChat = (request: object) => /[^\\]_ids?":(\[[\d,]*)?-/.test(JSON.stringify(request));

/** route returns the reply to a call that must not reach the server as it is, and otherwise undefined. */
export function route(method: string, request: { conversation_id?: number; to_conversation_id?: number }) {
  const { conversation_id, ...rest } = request;
  if (isSecret(conversation_id) && aboutPeople.test(method)) return call(method as 'People.Get', rest as never);
  const encrypted = isEncrypted(conversation_id) || isEncrypted(request.to_conversation_id);
  if (encrypted && !isSecret(conversation_id) && deletesForMe.test(method) && isSupported())
    return invoke('hide', [request]).then(() => callServer(method as 'Messages.Delete', request as never));
  if (!namesSecretChat(request) && (!encrypted || contentFree.test(method))) return undefined;
  return invoke('call', [method, request]); // The engine refuses the methods that it does not implement.
}

/** startEncryption starts the engine if this device has used it before, or once the server offers it. */
export function startEncryption() {
  if (!isSupported()) return void (deviceState.value = 'unavailable');
  const load = () => import('./client.ts').then(stop, () => {}); // Retried on reconnect.
  const check = async () => {
    try {
      if (hasEngineStore() || (await call('Keys.Status', {})).available) void load();
      else deviceState.value = 'unavailable';
    } catch {
      if (connected.value) setTimeout(check, retryDelay);
    }
  };
  const stop = onEvent(({ type }) => type === 'Connected' && check());
  if (hasEngineStore()) void load();
}

localBackend.route = route;
