// Keeps plaintext out of encrypted chats, and shows placeholders in them if the encryption plugin is absent.

import type { Core } from './core.ts';
import { chatsOf, contentFree, createAndPin, staysOnDevice } from './encrypted-calls.ts';
import { KithError } from './errors.ts';
import type { Call, Method } from './methods.ts';
import { isQuiet, withoutContent } from './store.ts';
import type { Event, HistoryRequest } from './types.ts';

export const encryptionRequired = () =>
  new KithError('invalid', 'this chat is encrypted; add the plugin from @kith/sdk/encryption', {
    reason: 'encryption_required',
  });

const isKnown = ({ encrypted, store }: Core, chat: number) =>
  encrypted.has(chat) || store.storedThreads.has(chat) || Boolean(store.dialogs.peek().get(chat)?.info?.type);

/** checkEncrypted reports whether a chat is encrypted. For a chat that has not synced yet, it asks the server. */
export async function checkEncrypted(core: Core, chat: number): Promise<boolean> {
  await core.hooks.encryptionLoading;
  if (!isKnown(core, chat))
    await core.connection.callServer('Encryption.Roster', { conversation_id: chat }).then(
      () => core.encrypted.add(chat),
      (error: KithError) => {
        // The server does not tell non-members. They can write only to chats that are never encrypted.
        if (error.reason !== 'chat_not_encrypted' && !['denied', 'not_found'].includes(error.code)) throw error;
      },
    );
  return core.encrypted.has(chat);
}

const mayHaveContent = (method: string, request: object) =>
  !contentFree.test(method) &&
  Object.entries(request).some(([key, value]) => key !== 'request_id' && ['string', 'object'].includes(typeof value));

/** toPlaceholder hides all content, so that the server cannot insert a message. It drops edits and reactions. */
function toPlaceholder(event: Event): Event[] {
  if (event.type !== 'MessageSent') return /^(MessageRevoked|MessagesExpired)$/.test(event.type) ? [event] : [];
  return isQuiet(event) || event.body.revoked ? [] : [withoutContent(event)];
}

/** guardEncryptedChats checks every call. The encryption plugin replaces all of these hooks except `route`. */
export function guardEncryptedChats(core: Core, callServer: Call) {
  const { encrypted, hooks, store, sync } = core;

  hooks.route = (method, request) => {
    if (hooks.encryptionLoading && (chatsOf(request).length || method === 'Directs.Open'))
      return hooks.encryptionLoading.then(() => hooks.route!(method, request) ?? callServer(method, request as never));
    const unknown = chatsOf(request).filter((chat) => !isKnown(core, chat));
    if (!unknown.length || !mayHaveContent(method, request)) return hooks.routeEncrypted!(method, request);
    return Promise.all(unknown.map((chat) => checkEncrypted(core, chat))).then(
      () => hooks.routeEncrypted!(method, request) ?? callServer(method, request as never),
    );
  };

  async function history(request: HistoryRequest) {
    for (let { before } = request; ;) {
      const page = await callServer('Messages.History', { ...request, before });
      const events = page.events?.flatMap(toPlaceholder);
      before = page.events?.[0]?.seq;
      const isBackward = request.after === undefined && !request.around && !request.at;
      if (events?.length || !before || !page.more_before || !isBackward) return { ...page, events };
    }
  }

  hooks.routeEncrypted = (method: Method, request) => {
    if (!staysOnDevice(method, request, encrypted.has)) return createAndPin(core, method, request);
    const isHistory = method === 'Messages.History' && chatsOf(request)[0]! > 0;
    return isHistory ? history(request as HistoryRequest) : Promise.reject(encryptionRequired());
  };

  hooks.onEncryptedEvent = (event, chat) => {
    for (const placeholder of toPlaceholder(event)) sync.applyDecrypted(chat, placeholder);
  };

  const reload = () => [...store.logs.keys()].filter(encrypted.has).forEach(sync.reloadLog);
  hooks.onMissedEvents = () => core.throttle.throttled(reload);
}
