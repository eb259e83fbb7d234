// The GIFs that were last sent from this device. The server does not have this list, which includes encrypted chats.

import { signal } from '@preact/signals';
import { load, save } from '../../store/persist.ts';
import { maxPlayedBytes } from '../../store/message-content.ts';

export interface RecentGif {
  hash: string;
  /** Some browsers cannot store a Blob in private windows. */
  bytes: ArrayBuffer;
  at: number;
}

const maxRecent = 12;
const prefix = 'recent-gif:';

/** recentGifs lists the newest first. Call loadRecent to fill it. */
export const recentGifs = signal<readonly RecentGif[]>([]);

export async function loadRecent() {
  recentGifs.value = [...(await load<RecentGif>(prefix)).values()].sort((a, b) => b.at - a.at);
}

export async function addRecent(gif: Blob) {
  if (gif.size > maxPlayedBytes || !crypto.subtle) return; // Hashing requires HTTPS or localhost.
  const bytes = await gif.arrayBuffer();
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)).join();
  await save(prefix + hash, { hash, bytes, at: Date.now() } satisfies RecentGif);
  await trimRecent(maxRecent);
}

/** trimRecent deletes all but the newest `count` GIFs. */
export async function trimRecent(count: number) {
  await loadRecent();
  const old = recentGifs.value.slice(count);
  recentGifs.value = recentGifs.value.slice(0, count);
  await Promise.all(old.map(({ hash }) => save(prefix + hash, undefined)));
}
