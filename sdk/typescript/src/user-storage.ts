import { KithError } from './errors.ts';
import type { Storage } from './storage.ts';
import type { Session } from './token.ts';

/** Owner identifies the user whose data a client holds. */
export type Owner = Omit<Session, 'token'>;

type Changes = Parameters<Storage['write']>[0];

/** The key of the most recent owner. It lets a client open without a token. */
const ownerKey = 'owner';

/** ownerKeyOf returns the key of the most recent owner with a user ID. */
const ownerKeyOf = (user: string) => `${ownerKey}/${encodeURIComponent(user)}`;

/** Matches the keys of outbox items, their files, and the chats that must not be sent plaintext. */
const outboxKeys = /^(outbox|file|chunk|blobs|encrypted):/;

const storageError = (cause: unknown) =>
  cause instanceof KithError
    ? cause
    : new KithError('storage', `local storage failed: ${(cause as Error)?.message ?? cause}`, { cause });

/** UserStorage is the part of a storage that belongs to one tenant and user. Its errors have the code `storage`. */
export class UserStorage implements Storage {
  /** Set once the storage has reported that it lost data. */
  hasLostData = false;
  /** The underlying storage. If each user has their own, `select` sets it. */
  base?: Storage;
  readonly #openFor?: (owner: Owner) => Storage;
  readonly #onError: (error: unknown) => void;
  /** The changes that could not be stored. It is undefined unless the storage is optional. */
  readonly #unsaved?: Map<string, unknown>;
  /** Resolves with the user's own storage, if users have one each. */
  readonly #opened?: Promise<Storage>;
  #resolveOpened?: (base: Storage) => void;
  #prefix = '';
  #user = '';
  #sealed = false;

  /** If `source` is a function, it opens a user's own storage, and reads and writes wait for `select`. */
  constructor(source: Storage | ((owner: Owner) => Storage), onError: (error: unknown) => void, isOptional = false) {
    this.#onError = onError;
    if (isOptional) this.#unsaved = new Map();
    if (typeof source !== 'function') {
      this.base = source;
      return;
    }
    this.#openFor = source;
    this.#opened = new Promise((resolve) => (this.#resolveOpened = resolve));
  }

  /** lastOwner returns the most recent owner. If `user` is set, it ignores other users. */
  async lastOwner(user?: string): Promise<Owner | undefined> {
    if (this.#openFor) return undefined;
    const rows = await this.#read(ownerKey);
    const owner = ((user && rows.get(ownerKeyOf(user))) || rows.get(ownerKey)) as Owner | undefined;
    return typeof owner?.user === 'string' && (!user || owner.user === user) ? owner : undefined;
  }

  /** select chooses the user whose data is read and written. */
  select(owner: Owner): Promise<void> {
    this.#user = owner.user;
    if (this.#openFor) {
      this.base = this.#openFor(owner);
      this.#resolveOpened!(this.base);
    } else this.#prefix = `user/${encodeURIComponent(owner.tenant)}/${encodeURIComponent(owner.user)}/`;
    return this.remember(owner);
  }

  /** remember sets the result of lastOwner. */
  async remember({ tenant, user, device }: Owner): Promise<void> {
    if (this.#openFor) return;
    await this.#write([ownerKey, ownerKeyOf(user)].map((key) => [key, { tenant, user, device }])).catch(this.#onError);
  }

  async read(prefix: string): Promise<Map<string, unknown>> {
    const stored = this.#user || this.#opened ? await this.#read(this.#prefix + prefix) : [];
    const rows = new Map([...stored].map(([key, value]) => [key.slice(this.#prefix.length), value]));
    for (const [key, value] of this.#unsaved ?? []) {
      if (value === undefined) rows.delete(key);
      else if (key.startsWith(prefix)) rows.set(key, value);
    }
    return rows;
  }

  /** keys returns the keys of the rows that `read` would find in the storage. */
  async keys(prefix: string): Promise<string[]> {
    const stored = await this.base?.keys?.(this.#prefix + prefix).catch(() => undefined); // `read` handles the error.
    return stored?.map((key) => key.slice(this.#prefix.length)) ?? [...(await this.read(prefix)).keys()];
  }

  /** write stores changes. If the storage is optional and fails, it keeps them in memory. */
  async write(changes: Changes): Promise<void> {
    try {
      await this.writeDurably(changes);
      for (const [key] of changes) this.#unsaved?.delete(key);
    } catch (error) {
      if (!this.#unsaved || this.#sealed) throw error;
      for (const [key, value] of changes) this.#unsaved.set(key, value);
    }
  }

  /** writeDurably is like write, but rejects even if the storage is optional. */
  async writeDurably(changes: Changes): Promise<void> {
    if (this.#sealed) throw new KithError('offline', 'the client is closed');
    if (!this.#user && !this.#opened) throw new KithError('offline', 'the client has no token yet');
    await this.#write(changes.map(([key, value]) => [this.#prefix + key, value]));
  }

  /** seal rejects all further writes. */
  seal() {
    this.#sealed = true;
  }

  /** erase deletes the user's data. */
  async erase(keepOutbox: boolean): Promise<void> {
    this.#unsaved?.clear();
    if (!this.base) return;
    if (this.#openFor && this.base.destroy && !keepOutbox)
      return this.base.destroy().catch((error) => Promise.reject(storageError(error)));
    const names = [...(await this.read('')).keys()].filter((key) => !(keepOutbox && outboxKeys.test(key)));
    const keys = names.map((key) => this.#prefix + key).concat(keepOutbox ? [] : [ownerKey, ownerKeyOf(this.#user)]);
    await this.#write(keys.map((key) => [key, undefined]));
    await this.base.purge?.().catch((error) => Promise.reject(storageError(error)));
  }

  async #read(prefix: string): Promise<Map<string, unknown>> {
    try {
      const base = this.#opened ? await this.#opened : this.base!;
      return await base.read(prefix, (error) => {
        this.hasLostData = true;
        this.#onError(storageError(error));
      });
    } catch (error) {
      if (this.#unsaved) return new Map();
      throw storageError(error);
    }
  }

  async #write(changes: Changes) {
    try {
      const base = this.#opened ? await this.#opened : this.base!;
      await base.write(changes);
    } catch (error) {
      throw storageError(error);
    }
  }
}
