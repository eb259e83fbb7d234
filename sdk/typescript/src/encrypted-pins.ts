// Records which chats this device must encrypt, whatever the server says later. It is a copy of the encryption
// engine's record that can be read synchronously, and it also works before the engine has loaded.
//
// A client that waited for the server's `encrypted` flag would send plaintext if the server omitted it. A pinned chat takes the
// path of every encrypted chat, so drafts, files and previews need no rules of their own.

import { isAssistant, isBot, type Dialog } from './dialog.ts';

/** PinStorage is a durable set of strings. */
export interface PinStorage {
  has(key: string): boolean;
  add(keys: string[]): void;
  delete(key: string): void;
}

/** The keys in a PinStorage. An encrypted chat's key is its ID. */
const keys = {
  /** The tenant has the policy `encrypt_directs`. */
  allDirects: 'directs',
  /** The direct chat with this user has been encrypted. */
  direct: (peer: string) => `direct:${peer}`,
  /** The direct chat with this user may be unencrypted. */
  plainDirect: (peer: string) => `plain:${peer}`,
  /** The user has asked for an encrypted group with this name, and it has not appeared yet. */
  group: (name = '') => `group:${name.trim()}`,
};

/** erasedUser is the peer of every direct chat with an erased account. */
const erasedUser = '(deleted)';

/** isConversationId reports whether a value from the server can be a conversation's ID. */
export const isConversationId = (id = 0) => Number.isSafeInteger(id) && id > 0;

/** mustEncrypt reports whether a chat must be encrypted. Secret chats have negative IDs. */
export const mustEncrypt = (stored: PinStorage, id = 0) => id < 0 || (id > 0 && stored.has(String(id)));

export type Pins = ReturnType<typeof createPins>;

export function createPins(stored: PinStorage) {
  const has = (id?: number) => mustEncrypt(stored, id);

  function addKeys(wanted: string[]) {
    const missing = wanted.filter((key) => !stored.has(key));
    if (missing.length) stored.add(missing);
    return missing.length > 0;
  }

  function deleteKey(key: string) {
    if (stored.has(key)) stored.delete(key);
  }

  function add(id: number) {
    if (id > 0) addKeys([String(id)]);
  }

  /** requiresDirect reports whether a direct chat with a user must be encrypted. */
  const requiresDirect = (peer: string) =>
    (stored.has(keys.allDirects) || stored.has(keys.direct(peer))) &&
    !stored.has(keys.plainDirect(peer)) &&
    peer !== erasedUser &&
    !isBot(peer) &&
    !isAssistant(peer);

  /** expectGroup records the user's choice for the next new group with a name. The server may never return its ID. */
  function expectGroup(name: string | undefined, encrypted: boolean) {
    if (encrypted) addKeys([keys.group(name)]);
    else deleteKey(keys.group(name));
  }

  /** observe pins a dialog's chat if anything in it says that it is encrypted, or if this device requires that. */
  function observe({ conversation_id: id = 0, peer, info, state }: Dialog, isNew: boolean) {
    const isRequested = isNew && stored.has(keys.group(info?.name));
    const hasCiphertext = state?.last?.type === 'MessageSent' && state.last.body?.content?.encrypted;
    if (info?.encrypted || hasCiphertext || isRequested || (peer && requiresDirect(peer))) add(id);
    if (isRequested) expectGroup(info?.name, false);
    if (peer && id > 0 && has(id)) addKeys([keys.direct(peer)]);
  }

  /** setDirects copies the engine's rule for direct chats, and reports whether it has changed. */
  const setDirects = (encryptAll: boolean, plainPeers: string[]) =>
    addKeys([...plainPeers.map(keys.plainDirect), ...(encryptAll ? [keys.allDirects] : [])]);

  /** release removes a pin. Only the user's own decision may cause this. */
  const release = (id: number) => deleteKey(String(id));

  return { has, add, requiresDirect, expectGroup, observe, setDirects, release };
}
