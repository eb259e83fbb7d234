// LRU cache of downloaded files. It is memory-only, so no files remain after the page closes.
// A stored cache would outlive the user's removal from a chat. Offline, the client therefore shows only placeholders.

import type { FilePlace } from '@kith/sdk/types';

/** Image sizes, smallest first. The empty string means the original. */
export const sizes = ['small', 'medium', ''] as const;
export type Size = (typeof sizes)[number];

/** Entry is a cached file. `users` is a reference count; LRU eviction skips entries in use. */
export interface Entry {
  url: string;
  blob: Blob;
  place: FilePlace;
  bytes: number;
  users: number;
}

/** Cache limits: enough for a few hundred images, and below the page's 80 MB memory budget. */
export const maxBytes = { bytes: 48e6, entries: 600 };

const entries = new Map<string, Entry>(); // Least recently used first.
const keyOf = (p: FilePlace, size: Size) =>
  `${p.ref} ${p.seq ? `${p.conversation_id} ${p.seq}` : (p.case_id ?? p.user_id ?? '')} ${size}`;

/**
 * find returns a cached file of at least the given size. A newly uploaded file is cached by ref alone, and
 * is rekeyed to the first place that requests it.
 */
export function find(place: FilePlace, size: Size): Entry | undefined {
  const own = keyOf({ ref: place.ref }, '');
  for (const key of [...sizes.slice(sizes.indexOf(size)).map((s) => keyOf(place, s)), own]) {
    const entry = entries.get(key);
    if (!entry) continue;
    entries.delete(key);
    entries.set(key === own ? keyOf(place, '') : key, Object.assign(entry, { place }));
    return entry;
  }
}

export function cacheFile(place: FilePlace, size: Size, blob: Blob): Entry {
  const key = keyOf(place, size);
  const entry = entries.get(key) ?? { url: URL.createObjectURL(blob), blob, place, bytes: blob.size, users: 0 };
  entries.set(key, entry);
  let bytes = [...entries.values()].reduce((sum, e) => sum + e.bytes, 0);
  for (const [oldest, old] of entries) {
    if (bytes <= maxBytes.bytes && entries.size <= maxBytes.entries) break;
    if (old.users || old === entry) continue;
    bytes -= old.bytes;
    drop(oldest, old);
  }
  return entry;
}

export function evict(gone: (place: FilePlace) => boolean) {
  for (const [key, entry] of entries) if (gone(entry.place)) drop(key, entry);
}

function drop(key: string, entry: Entry) {
  entries.delete(key);
  URL.revokeObjectURL(entry.url);
}
