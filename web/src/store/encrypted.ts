// What the store knows about encrypted chats. Their messages come from the SDK's engine, never from
// the server's events, and they are not cached with the other state.

import { session } from '../api/session.ts';
import { eraseStores } from '@kith/sdk/encryption/state';
import { beforeErase, storageKey } from './persist.ts';

/** erased aborts when the user's data is erased, which stops the engine. */
export const erased = new AbortController();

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
  if (known.has(id) || erased.signal.aborted) return;
  hasEngineStore(); // Keeps what other tabs have added.
  known.add(id);
  try {
    localStorage.setItem(knownKey(), JSON.stringify([...known]));
  } catch {
    /* Storage is blocked. The engine has its own record. */
  }
}

export const isEncrypted = (id = 0) => id < 0 || (id > 0 && known.has(id));

beforeErase.add(async () => {
  erased.abort();
  try {
    localStorage.removeItem(knownKey());
    await eraseStores(`${storageKey()}/encryption/`, name);
  } catch {
    /* Storage is blocked, so there is nothing to delete. */
  }
});
