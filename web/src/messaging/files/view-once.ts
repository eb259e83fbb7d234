// Tracks which view-once photos were opened. The state is persisted, so it survives reloads and works
// offline.

import { signal } from '@preact/signals';
import type { FilePlace } from '@kith/sdk/types';
import { load, save } from '../../store/persist.ts';

const keyOf = (p: FilePlace) => `once:${p.conversation_id}:${p.seq}:`;

const ends = signal<ReadonlyMap<string, number>>(new Map());

/**
 * expiryOf returns the deadline for fetching a view-once photo, in Unix ms. It returns undefined if the
 * photo is unopened, and 0 if it was viewed or has expired.
 */
export const expiryOf = (p: FilePlace) => ends.value.get(keyOf(p));

export function saveExpiry(p: FilePlace, end: number) {
  ends.value = new Map(ends.value).set(keyOf(p), end);
  void save(keyOf(p), end);
}

/**
 * loadExpiries loads the deadline saved by another tab or before a reload, and keeps whichever deadline is
 * earlier.
 */
export async function loadExpiries(p: FilePlace) {
  const kept = (await load<number>(keyOf(p))).get(keyOf(p));
  if (kept !== undefined && kept < (expiryOf(p) ?? Infinity)) ends.value = new Map(ends.value).set(keyOf(p), kept);
}
