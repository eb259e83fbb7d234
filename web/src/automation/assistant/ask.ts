// Lets other screens send a question to an assistant.

import { call, type KithError } from '../../api/socket.ts';
import { closeSheet } from '../../ui/sheet.tsx';
import { navigate, toAsk } from '../../route.ts';
import { lastSeq } from '@kith/sdk/log';
import { enqueue, lastError } from '../../store/outbox.ts';
import { mayMessage } from '../../store/directs.ts';
import { log } from '../../store/state.ts';
import { scheduleSync } from '../../store/sync.ts';
import { assistantForScope } from '../../store/assistants.ts';
import type { GrantScope } from '../../slots/catch-up.ts';

/** Prevents a double click from sending a second question, which would have no grant. */
let asking = false;

/**
 * askAbout creates a single-use grant, opens the assistant's chat and sends the question. It first prompts
 * for consent if needed, and reports errors through lastError.
 */
export async function askAbout(grant: GrantScope, question: string) {
  if (asking) return;
  asking = true;
  try {
    const { assistants = [], agreed } = await call('Assistants.List', {});
    const offered = assistants.filter((a) => mayMessage(a.user_id!));
    const assistant = assistantForScope(grant.scope, offered)?.user_id;
    if (!assistant) return navigate(toAsk());
    if (!agreed) return (await import('./consent.tsx')).askConsent(() => void askAbout(grant, question));
    const conversation_id = await openAssistantChat(assistant);
    await call('Assistants.Grant', { ...grant, assistant });
    closeSheet();
    navigate(toAsk(assistant));
    void enqueue(
      'Messages.Send',
      { conversation_id, content: { text: { text: question } } },
      { afterSeq: lastSeq(log(conversation_id).value) ?? 0 },
    );
  } catch (error) {
    lastError.value = (error as KithError).message;
  } finally {
    asking = false;
  }
}

/**
 * openAssistantChat returns the ID of the direct chat with an assistant, and schedules a sync of the chat
 * list.
 */
export async function openAssistantChat(user_id: string): Promise<number> {
  const { conversation_id = 0 } = await call('Directs.Open', { user_id });
  scheduleSync();
  return conversation_id;
}
