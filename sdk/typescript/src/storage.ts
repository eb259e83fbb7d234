/**
 * Storage is a durable key-value store for JSON-compatible values. Operations must take effect in the order in
 * which they are called. Only one client may use a storage at a time, unless it has a `sharedName`.
 */
export interface Storage {
  /**
   * read returns the entries whose keys start with `prefix`, in any order. A value that cannot be decoded is
   * returned as its raw text. If other data was lost, as in a corrupt file, read reports it to `onError` once.
   */
  read(prefix: string, onError?: (error: unknown) => void): Promise<Map<string, unknown>>;
  /** keys returns the keys that `read` would. Implement it if that is faster than reading the values. */
  keys?(prefix: string): Promise<string[]>;
  /** write applies all changes or none, and resolves once they are durable. An undefined value deletes its key. */
  write(changes: readonly (readonly [key: string, value: unknown])[]): Promise<void>;
  /** Identifies a storage that browser tabs share. Their clients coordinate through Web Locks. */
  readonly sharedName?: string;
  /** purge removes any remaining copies of deleted data. The client calls it after a sign-out. */
  purge?(): Promise<void>;
  /** destroy closes and deletes the storage. A sign-out calls it if the storage is one user's own. */
  destroy?(): Promise<void>;
  /** close releases files and connections. The client calls it when it closes. */
  close?(): void | Promise<void>;
}

/** memoryStorage returns a storage that lasts until the process exits. */
export function memoryStorage(): Storage {
  const rows = new Map<string, string>();
  return {
    read: async (prefix) =>
      new Map([...rows].filter(([key]) => key.startsWith(prefix)).map(([key, text]) => [key, JSON.parse(text)])),
    async write(changes) {
      for (const [key, text] of changes.map(([key, value]) => [key, JSON.stringify(value)] as const)) {
        if (text === undefined) rows.delete(key);
        else rows.set(key, text);
      }
    },
  };
}
