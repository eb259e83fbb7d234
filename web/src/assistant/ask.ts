// Lets other screens put a question to an assistant.

import { call, type Refused } from '../api/socket.ts';
import type { GrantRequest } from '../api/types.gen.ts';
import { closeSheet } from '../ui/sheet.tsx';
import { go, toAsk } from '../route.ts';
import { lastSeq } from '../store/log.ts';
import { post, refusal } from '../store/outbox.ts';
import { log } from '../store/state.ts';
import { soon } from '../store/sync.ts';
import { reader } from './catalog.ts';

export type About = Omit<GrantRequest, 'assistant' | 'seconds'>;

/** asking keeps a double click from being two questions, of which the second would have no grant. */
let asking = false;

/** askAbout asks for the consent if it is missing, grants something for one question, opens the talk and sends the question. The page shows what is refused. */
export async function askAbout(grant: About, question: string) {
  if (asking) return;
  asking = true;
  try {
    const { assistants = [], agreed } = await call('Assistants.List', {});
    const assistant = reader(grant.scope, assistants)?.user_id;
    if (!assistant) return go(toAsk());
    if (!agreed) return (await import('./consent.tsx')).askConsent(() => void askAbout(grant, question));
    const conversation_id = await talkWith(assistant);
    await call('Assistants.Grant', { ...grant, assistant });
    closeSheet();
    go(toAsk(assistant));
    void post(
      'Messages.Send',
      { conversation_id, content: { text: { text: question } } },
      { since: lastSeq(log(conversation_id).value) ?? 0 },
    );
  } catch (no) {
    refusal.value = (no as Refused).message;
  } finally {
    asking = false;
  }
}

/** talkWith returns the direct with an assistant, which is soon in the list. */
export async function talkWith(user_id: string): Promise<number> {
  const { conversation_id = 0 } = await call('Directs.Open', { user_id });
  soon();
  return conversation_id;
}
