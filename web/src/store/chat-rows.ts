// Deletes the stored rows of a chat that has left the chat list. A row belongs to the chat or thread whose ID is in its
// key. IDs are random, and too long to be mistaken for a seq.

import { effect } from '@preact/signals';
import { kith } from '../api/client.ts';
import { connected } from '../api/socket.ts';
import { save } from './persist.ts';
import { dialogs } from './state.ts';
import { catchingUp, hasSynced } from './sync.ts';
import { chatOf } from './threads.ts';

/**
 * Matches the kinds of rows that end with their chat. Others must outlive it, such as an unsent draft, a request to
 * join, and the SDK's record that a chat is encrypted.
 */
const chatRow =
  /^(mine:polls:|timer:|once:|recording:|thread-draft:|unfinished-import\/|post(-images)?:|form:(?!join ))/;

/**
 * eraseRowsOfLostChats watches the chat list, and returns a function that stops it. It waits for the end of a sync,
 * because a full sync empties the list first.
 */
export function eraseRowsOfLostChats(): () => void {
  const listed = new Set<number>();
  return effect(() => {
    for (const chat of dialogs.value.keys()) listed.add(chat);
    if (!connected.value || catchingUp.value || !hasSynced()) return;
    const lost = new Set([...listed].filter((chat) => !dialogs.value.has(chat)));
    for (const chat of lost) listed.delete(chat);
    if (lost.size) void eraseRows(lost);
  });
}

async function eraseRows(chats: ReadonlySet<number>): Promise<void> {
  const isLost = (id: string) => chats.has(chatOf(Number(id)));
  for (const key of await kith.storage.keys!(''))
    if (chatRow.test(key) && key.match(/-?\d+/g)?.some(isLost)) void save(key, undefined);
}
