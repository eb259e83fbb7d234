// Starts the app's KithClient for the signed-in user.

import type { StartOptions } from '@kith/sdk';
import { encryptOnDemand } from '@kith/sdk/encryption/on-demand';
import { isMissing, put, type Message } from '@kith/sdk/log';
import type { MessageSent } from '@kith/sdk/types';
import { kith } from '../api/client.ts';
import { engineName, isEncrypted } from './encrypted.ts';
import { invoke } from './encryption.ts';
import { outboxRules, type OutboxItem } from './outbox.ts';
import { contentOf } from './pending-messages.ts';
import { eraseOtherData } from './persist.ts';
import { dialog, log, me, noteSent, updateDialog } from './state.ts';

export { pageSize, type DetachedLog, type SyncEvent } from '@kith/sdk';
export const { catchingUp, hasSynced, invalidate, onReset, reactions, scheduleSync } = kith.state;
export const { track: trackConversation, watch: watchConversation, dropDialog: dropConversation } = kith.state;
export const { fetchProfiles } = kith.state.people;
export const { hasUnavailableChats } = kith;
export const onEvent = kith.events.subscribe;

/** startSync loads the cached state and connects to the server. */
export const startSync = (options?: Pick<StartOptions, 'loadFileRules'>): Promise<void> =>
  kith.start({
    ...options,
    plugins: [encryptOnDemand(invoke, engineName), () => ({ erase: eraseOtherData })],
    outboxRules: {
      ...outboxRules,
      onSuccess(item, reply) {
        showSent(item, reply);
        noteSent(item, reply);
        showSavedDraft(item);
      },
    },
  });

/** showSavedDraft keeps an acknowledged draft on screen until the next sync. An earlier page may have queued it. */
function showSavedDraft(item: OutboxItem) {
  if (item.method !== 'Dialogs.SetDraft') return;
  const { conversation_id = 0, text, entities, reply_seq } = (item as OutboxItem<'Dialogs.SetDraft'>).request;
  updateDialog(conversation_id, (d) => ({ ...d, settings: { ...d.settings, draft: { text, entities, reply_seq } } }));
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
  if (isMissing(current.value, seq) && kith.state.awaitsEvent(conversation, seq)) {
    // Insert only past the head. An older message could be deleted already, or leave a gap in the log.
    current.value = put(current.value, { type: 'MessageSent', seq, at, by: me.value, body } as Message);
  }
}
