import { KithError } from './errors.ts';
import type { Storage } from './storage.ts';
import type { Session } from './token.ts';

/** Owner identifies the user whose data a client holds. */
export type Owner = Omit<Session, 'token'>;

/** The key of the most recent owner. It lets a client open without a token. */
const ownerKey = 'owner';

/** ownerKeyOf returns the key of the most recent owner with a user ID. */
const ownerKeyOf = (user: string) => `${ownerKey}/${encodeURIComponent(user)}`;

/** Matches the keys of outbox items, their files, and the chats that must not be sent plaintext. */
const outboxKeys = /^(outbox|file|chunk|encrypted):/;

const storageError = (cause: unknown) =>
  cause instanceof KithError
    ? cause
    : new KithError('storage', `local storage failed: ${(cause as Error)?.message ?? cause}`, { cause });

/** UserStorage is the part of a storage that belongs to one tenant and user. Its errors have the code `storage`. */
export class UserStorage implements Storage {
  /** Set once the storage has reported that it lost data. */
  hasLostData = false;
  readonly #base: Storage;
  readonly #onError: (error: unknown) => void;
  #prefix = '';
  #user = '';
  #sealed = false;

  constructor(base: Storage, onError: (error: unknown) => void) {
    this.#base = base;
    this.#onError = onError;
  }

  /** lastOwner returns the most recent owner. If `user` is set, it ignores other users. */
  async lastOwner(user?: string): Promise<Owner | undefined> {
    const rows = await this.#read(ownerKey);
    const owner = ((user && rows.get(ownerKeyOf(user))) || rows.get(ownerKey)) as Owner | undefined;
    return typeof owner?.user === 'string' && (!user || owner.user === user) ? owner : undefined;
  }

  /** select chooses the user whose data is read and written. */
  select(owner: Owner): Promise<void> {
    this.#prefix = `user/${encodeURIComponent(owner.tenant)}/${encodeURIComponent(owner.user)}/`;
    this.#user = owner.user;
    return this.remember(owner);
  }

  /** remember sets the result of lastOwner. */
  remember({ tenant, user, device }: Owner): Promise<void> {
    return this.#write([ownerKey, ownerKeyOf(user)].map((key) => [key, { tenant, user, device }])).catch(this.#onError);
  }

  async read(prefix: string): Promise<Map<string, unknown>> {
    const rows = this.#prefix ? await this.#read(this.#prefix + prefix) : [];
    return new Map([...rows].map(([key, value]) => [key.slice(this.#prefix.length), value]));
  }

  async write(changes: Parameters<Storage['write']>[0]): Promise<void> {
    if (this.#sealed) throw new KithError('offline', 'the client is closed');
    if (!this.#prefix) throw new KithError('offline', 'the client has no token yet');
    await this.#write(changes.map(([key, value]) => [this.#prefix + key, value]));
  }

  /** seal rejects all further writes. */
  seal() {
    this.#sealed = true;
  }

  /** erase deletes the user's data. */
  async erase(keepOutbox: boolean): Promise<void> {
    const names = [...(await this.read('')).keys()].filter((key) => !(keepOutbox && outboxKeys.test(key)));
    const keys = names.map((key) => this.#prefix + key).concat(keepOutbox ? [] : [ownerKey, ownerKeyOf(this.#user)]);
    await this.#write(keys.map((key) => [key, undefined]));
    await this.#base.purge?.().catch((error) => Promise.reject(storageError(error)));
  }

  async #read(prefix: string) {
    try {
      return await this.#base.read(prefix, (error) => {
        this.hasLostData = true;
        this.#onError(storageError(error));
      });
    } catch (error) {
      throw storageError(error);
    }
  }

  async #write(changes: Parameters<Storage['write']>[0]) {
    try {
      await this.#base.write(changes);
    } catch (error) {
      throw storageError(error);
    }
  }
}
