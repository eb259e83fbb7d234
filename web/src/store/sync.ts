// Starts the SDK's sync for the signed-in user, and coordinates it with other tabs.

import { isMissing, put, type Message } from '@kith/sdk/log';
import type { MessageSent } from '@kith/sdk/types';
import { core } from '../api/core.ts';
import { signOuts, type Session } from '../api/session.ts';
import { closeCode, codeSignedOut, disconnect } from '../api/socket.ts';
import { hasEngineStore, isEncrypted } from './encrypted.ts';
import { announceRemoval, droppedCount, restore, type OutboxItem } from './outbox.ts';
import { contentOf } from './pending-messages.ts';
import { openDatabase, electWriter, load } from './persist.ts';
import { dialog, log, me } from './state.ts';

export { pageSize, type DetachedLog, type SyncEvent } from '@kith/sdk/core';
export const { catchingUp, hasSynced, invalidate, onEvent, scheduleSync, trackConversation, watchConversation } =
  core.sync;
export const { hasUnavailableChats, resetListeners, trackThread } = core.sync;
export const { dropConversation } = core.store;
export const { fetchProfiles } = core.people;
export const { epoch, reactions } = core;

core.outbox.policy.onSuccess = (item, reply) => {
  showSent(item, reply);
  reactions.confirm(item);
  announceRemoval(item.id, !item.parts); // Also stop tabs that are waiting for the upload lock.
};
onEvent(({ type }) => type === 'Connected' && restore());

/** startSync loads the cached state and connects to the server. */
export async function startSync(session: Session) {
  me.value = session.user;
  openDatabase(session.tenant, session.user);
  hasEngineStore();
  electWriter();
  signOuts.onmessage = ({ data }: MessageEvent<Session>) => {
    if (data.user !== session.user || data.tenant !== session.tenant) return;
    closeCode.value = codeSignedOut;
    disconnect();
  };
  const cache = await load<unknown>('');
  core.sync.load(cache);
  droppedCount.value = (cache.get('warned') as number | undefined) ?? 0;
  await restore();
  core.sync.connect(session.token);
}

/** showSent adds an acknowledged message to the log without waiting for its event. */
function showSent(sent: OutboxItem, reply: unknown) {
  const conversation = sent.request.conversation_id;
  const content = contentOf(sent);
  if (!content || !conversation || isEncrypted(conversation)) return;
  const d = dialog(conversation);
  if (!d || d.info?.type === 'TRIBE') return; // A tribe's posts and comments are not cached in logs.
  const { seq, at, rewritten } = reply as { seq: number; at: number; rewritten?: boolean };
  if (rewritten) return; // Only the event has the text that the app's callback chose.
  const { reply: to, auto_delete_seconds, via } = (sent as OutboxItem<'Messages.Send'>).request;
  const current = log(conversation);
  const body: MessageSent = {
    content,
    ...(auto_delete_seconds && { auto_delete_seconds }),
    ...(via && { via_bot: via.bot_id, markup: { ...via.markup, bot_id: via.bot_id } }),
    ...(to && { reply_to: to.seq, quote_offset: to.quote_offset, quote_length: to.quote_length }),
  };
  if (isMissing(current.value, seq) && core.sync.awaitsEvent(conversation, seq)) {
    // Insert only past the head. An older message could be deleted already, or leave a gap in the log.
    current.value = put(current.value, { type: 'MessageSent', seq, at, by: me.value, body } as Message);
  }
}
