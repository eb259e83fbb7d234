// Saved GIFs are the GIFs in Saved Messages, so they are synced, exported and erased with that chat.

import { signal } from '@preact/signals';
import { without, type Message } from '@kith/sdk/log';
import { call } from '../../api/socket.ts';
import { isGif } from '../../store/message-content.ts';
import { enqueue } from '../../store/outbox.ts';
import { dialogs, log } from '../../store/state.ts';
import { isSaved } from '../../store/dialog.ts';
import { inspectFile } from '../files/inspect.ts';
import { asItem, enqueueWithFiles } from '../files/send.ts';

export interface SavedGif {
  conversation_id: number;
  message: Message;
}

/** The picker looks for GIFs among this many pages of the newest files. */
const maxPages = 5;
const pageSize = 100;

export const savedGifs = signal<readonly SavedGif[]>([]);

export async function loadSaved() {
  const conversation_id = [...dialogs.value.values()].find(isSaved)?.conversation_id;
  if (!conversation_id) return;
  const found: Message[] = [];
  let before: number | undefined;
  for (let page = 0; page < maxPages; page++) {
    const reply = await call('Files.Shared', { conversation_id, before, limit: pageSize });
    found.push(...((reply.events ?? []) as Message[]).filter((m) => isGif(m.body.content)));
    before = reply.before;
    if (!before) break;
  }
  savedGifs.value = found.map((message) => ({ conversation_id, message }));
}

/** saveGif does not update savedGifs, because a new row would move the GIFs under the pointer. */
export async function saveGif(file: File) {
  const [picked, { conversation_id = 0 }] = await Promise.all([inspectFile(file), call('SavedMessages.Open', {})]);
  await enqueueWithFiles('Messages.Send', (add) => ({ conversation_id, content: asItem(picked, add) }));
}

export function deleteSaved(gif: SavedGif) {
  const { conversation_id, message } = gif;
  savedGifs.value = savedGifs.value.filter((other) => other !== gif);
  log(conversation_id).value = without(log(conversation_id).value, [message.seq]);
  void enqueue('Messages.Delete', { conversation_id, seqs: [message.seq] });
}
