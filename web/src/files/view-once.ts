// What this device knows of images that open once. It is kept, so that it holds after a reload and without a network.

import { signal } from '@preact/signals';
import type { FilePlace } from '../api/types.gen.ts';
import { load, save } from '../store/persist.ts';

const keyOf = (p: FilePlace) => `once:${p.conversation_id}:${p.seq}:`;

const ends = signal<ReadonlyMap<string, number>>(new Map());

/** expiryOf says until when an image can be fetched. undefined: it was not opened; 0: it was shown, or cannot be any more. */
export const expiryOf = (p: FilePlace) => ends.value.get(keyOf(p));

export function saveExpiry(p: FilePlace, end: number) {
  ends.value = new Map(ends.value).set(keyOf(p), end);
  void save(keyOf(p), end);
}

/** loadExpiries reads what was noted during an earlier visit, or in another tab. The earlier end counts. */
export async function loadExpiries(p: FilePlace) {
  const kept = (await load<number>(keyOf(p))).get(keyOf(p));
  if (kept !== undefined && kept < (expiryOf(p) ?? Infinity)) ends.value = new Map(ends.value).set(keyOf(p), kept);
}
