// What this device knows of pictures that open once. It is kept, so that it holds after a reload and without a network.

import { signal } from '@preact/signals';
import type { FilePlace } from '../api/types.gen.ts';
import { load, save } from '../store/persist.ts';

const keyOf = (p: FilePlace) => `once:${p.conversation_id}:${p.seq}:`;

const ends = signal<ReadonlyMap<string, number>>(new Map());

/** endOf says until when a picture can be fetched. undefined: it was not opened; 0: it was shown, or cannot be any more. */
export const endOf = (p: FilePlace) => ends.value.get(keyOf(p));

export function noteEnd(p: FilePlace, end: number) {
  ends.value = new Map(ends.value).set(keyOf(p), end);
  void save(keyOf(p), end);
}

/** recall reads what was noted during an earlier visit, or in another tab. The earlier end counts. */
export async function recall(p: FilePlace) {
  const kept = (await load<number>(keyOf(p))).get(keyOf(p));
  if (kept !== undefined && kept < (endOf(p) ?? Infinity)) ends.value = new Map(ends.value).set(keyOf(p), kept);
}
