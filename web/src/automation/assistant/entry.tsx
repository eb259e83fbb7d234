// Assistant support for ordinary chats.

import type { Message } from '@kith/sdk/log';
import { withStrings } from '../../i18n/strings.ts';
import { isAssistant } from '../../store/dialog.ts';
import { draftIn } from '../../store/drafts.ts';
import { lazyModule } from '../../ui/lazy.tsx';

/**
 * answersModule returns the answer renderer, or undefined while it loads. Using Lazy would briefly blank
 * the message.
 */
export const answersModule = lazyModule(() => withStrings(import('./answers.tsx')));

/** addressedAssistant returns the ID of the assistant that a chat's draft mentions or replies to, if any. */
export function addressedAssistant(conversation: number, rows: readonly Message[]): string | undefined {
  const { entities, reply_seq } = draftIn(conversation);
  const mentioned = entities?.find((e) => e.type === 'mention' && isAssistant(e.value))?.value;
  return mentioned ?? rows.find((m) => m.seq === reply_seq && isAssistant(m.by))?.by;
}
