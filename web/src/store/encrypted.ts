// What the store knows about encrypted chats. Their messages come from the SDK's engine, never from
// the server's events, and they are not cached with the other state.

import { beforeErase, storageKey } from '../api/database.ts';
import { session } from '../api/session.ts';
import { mustEncrypt, type PinStorage } from '@kith/sdk';
import { eraseStores } from '@kith/sdk/encryption/state';

/** erased aborts when the user's data is erased, which stops the engine. */
export const erased = new AbortController();

let name = '';

/** engineName names the engine's database, lock and channel. */
export const engineName = () => (name ||= `${storageKey()}/encryption/${session()?.device}`);

/** The SDK's record of which chats must be encrypted. All tabs share it. */
const known = new Set<string>();
const knownKey = () => `${storageKey()}/encrypted`;

/** hasEngineStore loads the record, and reports whether this browser has used encryption. */
export function hasEngineStore(): boolean {
  try {
    const stored = localStorage.getItem(knownKey());
    for (const key of JSON.parse(stored ?? '[]')) known.add(String(key));
    return Boolean(stored);
  } catch {
    return false;
  }
}

function change(added: string[], deleted = '') {
  if (erased.signal.aborted) return;
  hasEngineStore(); // Keeps what other tabs have added.
  for (const key of added) known.add(key);
  known.delete(deleted);
  try {
    localStorage.setItem(knownKey(), JSON.stringify([...known]));
  } catch {
    /* Storage is blocked. The engine has its own record. */
  }
}

export const pins: PinStorage = { has: (key) => known.has(key), add: change, delete: (key) => change([], key) };

// A chat's pin is removed only by the engine, so that two tabs that write at once cannot lose one.
globalThis.addEventListener?.('storage', ({ key }) => {
  if (key !== knownKey()) return;
  for (const pin of known) if (pin.startsWith('group:')) known.delete(pin);
  hasEngineStore();
});

export const isEncrypted = (id?: number) => mustEncrypt(pins, id);

beforeErase.add(async () => {
  erased.abort();
  try {
    localStorage.removeItem(knownKey());
    await eraseStores(`${storageKey()}/encryption/`, name);
  } catch {
    /* Storage is blocked, so there is nothing to delete. */
  }
});
