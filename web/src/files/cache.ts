// The files that were fetched, in memory only: nothing of them is left when the page is closed.

import type { FilePlace } from '../api/types.gen.ts';

/** The sizes of an image, from the smallest; '' is the file itself. */
export const sizes = ['small', 'medium', ''] as const;
export type Size = (typeof sizes)[number];

/** An Entry is not dropped for room while it has users. */
export interface Entry {
  url: string;
  place: FilePlace;
  bytes: number;
  users: number;
}

/** Enough for some hundred images of a chat, and little beside the 80 MB that the page may take. */
export const maxBytes = { bytes: 48e6, entries: 600 };

const entries = new Map<string, Entry>(); // The one that was used last is last.
const keyOf = (p: FilePlace, size: Size) =>
  `${p.ref} ${p.seq ? `${p.conversation_id} ${p.seq}` : (p.user_id ?? '')} ${size}`;

/** find returns a file in a size, or in a larger one. What the person has just uploaded moves to the first place that shows it. */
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
  const entry = entries.get(key) ?? { url: URL.createObjectURL(blob), place, bytes: blob.size, users: 0 };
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
