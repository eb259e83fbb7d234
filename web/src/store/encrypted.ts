// What the store knows about encrypted chats. Their messages come from the engine in encryption/, never from
// the server's events, and they are not cached with the other state.

import { session } from '../api/session.ts';
import type { DialogItem, Draft, Event } from '../api/types.gen.ts';
import type { Dialog } from './dialog.ts';
import { beforeErase, storageKey } from './persist.ts';

/** LocalDialog holds the parts of a dialog that only the engine knows. */
export interface LocalDialog {
  peer?: string;
  last?: Event;
  draft?: Draft;
  dialog?: DialogItem; // Set for a secret chat.
}

export const localDialogs = new Map<number, LocalDialog>();

/** encryption connects the store to the engine, in the tab that runs it. */
export const encryption = {
  hear(_event: Event, _conversation?: number) {},
  behind() {},
  stop() {},
  erased: false,
};

let name = '';

/** engineName names the engine's database, lock and channel. */
export const engineName = () => (name ||= `${storageKey()}/encryption/${session()?.device}`);

/** The conversations that were ever encrypted. They stay so, whatever the server says later. */
const known = new Set<number>();
const knownKey = () => `${storageKey()}/encrypted`;

/** hasEngineStore loads the known conversations, and reports whether this browser has run the engine. */
export function hasEngineStore(): boolean {
  try {
    const stored = localStorage.getItem(knownKey());
    for (const id of JSON.parse(stored ?? '[]')) known.add(id);
    return Boolean(stored);
  } catch {
    return false;
  }
}

/** markEncrypted records that the engine is in use, and optionally that a conversation is encrypted. */
export function markEncrypted(id = 0) {
  if (known.has(id) || encryption.erased) return;
  hasEngineStore(); // Keeps what other tabs have added.
  known.add(id);
  try {
    localStorage.setItem(knownKey(), JSON.stringify([...known]));
  } catch {
    /* Storage is blocked. The engine has its own record. */
  }
}

export const isEncrypted = (id = 0) => id < 0 || (id > 0 && known.has(id));

/** withoutContent returns a message event without its ciphertext or text. */
export const withoutContent = ({ seq, at, by }: Event) =>
  ({ type: 'MessageSent', seq, at, by, body: { content: { encrypted: {} } } }) as Event;

export const isQuiet = (event?: Event) => event?.type === 'MessageSent' && event.body.content?.encrypted?.quiet;

/** withLocal replaces an encrypted dialog's last message and draft. Without `local`, the result has no content. */
export function withLocal(d: Dialog, local?: LocalDialog): Dialog {
  if (d.info?.encrypted) markEncrypted(d.conversation_id);
  if (!isEncrypted(d.conversation_id)) return d;
  const last = d.state?.last;
  return {
    ...d,
    peer: local?.peer ?? d.peer,
    info: { ...d.info, encrypted: true },
    settings: { ...d.settings, draft: local?.draft },
    state: { ...d.state, last: local?.last ?? (last && !isQuiet(last) ? withoutContent(last) : undefined) },
  };
}

/** deleteDatabase does not wait for other tabs. The browser finishes the deletion once they close the database. */
const deleteDatabase = (name: string) =>
  new Promise((resolve) => {
    const request = indexedDB.deleteDatabase(name);
    request.onsuccess = request.onerror = request.onblocked = resolve;
  });

beforeErase.add(async () => {
  encryption.erased = true;
  encryption.stop();
  try {
    localStorage.removeItem(knownKey());
    const all = (await indexedDB.databases?.()) ?? [{ name }];
    const own = all.filter((db) => db.name?.startsWith(`${storageKey()}/encryption/`));
    await Promise.all(own.map((db) => deleteDatabase(db.name!)));
  } catch {
    /* Storage is blocked, so there is nothing to delete. */
  }
});
