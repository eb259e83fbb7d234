// Persists the state that the server can restore: the sync token, dialogs, logs and user cards.

import { effect } from '@preact/signals-core';
import { KithError } from './errors.ts';
import { empty, type Log } from './log.ts';
import { createTimers } from './timers.ts';
import type { UserStorage } from './user-storage.ts';

const prefix = 'cache:';

/** The format of cached values. A cache in another format is dropped. */
const version = 1;

/** How long changes are collected before they are written, in ms. */
const writeDelay = 1000;

const isList = (value: unknown) => Array.isArray(value) && value.every((item) => item && typeof item === 'object');

function isValid([key, value]: [string, unknown]): boolean {
  if (key === 'token' || key === 'epoch') return typeof value === 'string';
  if (key === 'paging') return typeof value === 'boolean';
  return isList(key.startsWith('log:') ? (value as Log | undefined)?.rows : value);
}

export type Cache = ReturnType<typeof createCache>;

/** createCache returns a cache. It stores nothing until `load` or `takeOver` makes it the writer. */
export function createCache(storage: UserStorage, onError: (error: unknown) => void) {
  const timers = createTimers();
  /** The functions that return each row's current value, by storage key. */
  const readers = new Map<string, () => unknown>();
  const dirty = new Set<string>();
  let isWriter = false;
  let isCleared = false;
  let scheduled = false;
  let failing = false;
  let lastWrite = Promise.resolve();
  let stop!: () => void;
  /** Resolves once this client will write no more, so that another tab can. */
  const stopped = new Promise<void>((resolve) => (stop = resolve));

  /** load returns the cached values. It drops all of them if one is unreadable, or if the storage has lost data. */
  async function load(isOnlyClient: boolean): Promise<Map<string, unknown>> {
    isWriter = isOnlyClient;
    const values = new Map<string, unknown>();
    for (const [key, row] of await storage.read(prefix))
      values.set(key.slice(prefix.length), Array.isArray(row) && row[0] === version ? row[1] : undefined);
    const valid = [...values].every(isValid);
    if (valid && !storage.hasLostData) return values;
    if (!valid) onError(new KithError('storage', 'the cache is unreadable and was dropped'));
    for (const key of values.keys()) dirty.add(prefix + key);
    await flush(); // Deletes the keys, because they have no reader yet.
    return new Map();
  }

  /** autosave stores a part of the synced state whenever its signals change. */
  function autosave(key: string, read: () => unknown) {
    autosaveRow(prefix + key, () => {
      const value = read();
      return value === undefined || value === empty ? undefined : [version, value];
    });
  }

  /** autosaveRow is like autosave, but stores the value unchanged under the given key. */
  function autosaveRow(key: string, read: () => unknown) {
    readers.set(key, read);
    let first = true;
    effect(() => {
      read();
      if (!first) markDirty(key);
      first = false;
    });
  }

  function markDirty(key: string) {
    dirty.add(key);
    if (!scheduled) timers.after(writeDelay, flush);
    scheduled = true;
  }

  /**
   * write stores all changes in one batch, so that the sync token is never ahead of the state that it covers.
   * After a failure, the next batch includes the same keys.
   */
  async function write() {
    scheduled = false;
    if (!isWriter) return;
    const changes = [...dirty].map((key) => [key, isCleared ? undefined : readers.get(key)?.()] as const);
    if (!changes.length) return;
    dirty.clear();
    try {
      await storage.writeDurably(changes);
      failing = false;
    } catch (error) {
      for (const [key] of changes) dirty.add(key);
      if (!failing) onError(error);
      failing = true;
    }
  }

  const flush = () => (lastWrite = lastWrite.then(write));

  /** takeOver replaces the cache that another tab wrote, which may match a different sync token. */
  async function takeOver() {
    for (const key of await storage.keys(prefix)) markDirty(key);
    for (const key of readers.keys()) markDirty(key);
    isWriter = true;
    if (!isCleared) return;
    await flush();
    handOver();
    stop();
  }

  /** handOver stops writing until the next takeOver. */
  function handOver() {
    isWriter = false;
  }

  /** clear deletes the cache and stops writing it. If another tab is the writer, that happens once it has closed. */
  async function clear() {
    isCleared = true;
    if (isWriter) await takeOver();
  }

  function close() {
    timers.close();
    return flush().finally(stop);
  }

  return { load, autosave, autosaveRow, flush, takeOver, handOver, clear, close, stopped };
}
