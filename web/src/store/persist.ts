// The app's own rows in the user's database. Reads and writes wait until a user has signed in. If storage is
// unavailable, the rows last only until the page closes.

import { kith } from '../api/client.ts';
import { beforeErase, deleteDatabase, storageKey } from '../api/database.ts';

export { beforeErase, storageKey };

/** load returns all rows whose keys have the given prefix. */
export const load = <T>(prefix: string) => kith.storage.read(prefix) as Promise<Map<string, T>>;

/**
 * save writes a row, or deletes it if `value` is undefined. After a sign-out, it does nothing. If the row belongs to a
 * chat or a thread, put its ID in the key, and list its kind in chat-rows.ts.
 */
export const save = (key: string, value: unknown): Promise<void> => kith.storage.write([[key, value]]).catch(() => {});

/** autosave persists the result of `read` whenever its signals change. Writes are batched once per second. */
export const autosave = (key: string, read: () => unknown): void => kith.autosave(key, read);

/**
 * savedPlaces stores the user's places for location/nearby/locate.ts. It uses localStorage, so that every tab can
 * read it synchronously.
 */
export const savedPlaces = {
  unstored: undefined as string | undefined,
  get(): string | undefined {
    try {
      return this.unstored ?? localStorage.getItem(`${storageKey()}/places`) ?? undefined;
    } catch {
      return undefined;
    }
  },
  put(text: string | undefined) {
    this.unstored = undefined;
    try {
      if (text) localStorage.setItem(`${storageKey()}/places`, text);
      else localStorage.removeItem(`${storageKey()}/places`);
    } catch {
      this.unstored = text;
    }
  },
};

/** eraseOtherData deletes what the user has on this device outside the database. */
export async function eraseOtherData(): Promise<void> {
  savedPlaces.put(undefined);
  await Promise.all([...beforeErase].map((erase) => erase()));
}

/** eraseCache closes the client and deletes the database. The saved places and the encryption keys stay. */
export async function eraseCache(): Promise<void> {
  await kith.close();
  await deleteDatabase();
}

/** dropServerData deletes the cached copies of the server's data, and stores no more. Unsent messages stay. */
export async function dropServerData(): Promise<void> {
  await kith.clearCache();
  await Promise.all([...(await load('mine:')).keys()].map((key) => save(key, undefined)));
}
