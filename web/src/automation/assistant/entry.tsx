// Assistant support for ordinary chats.

import type { TextEntity } from '@kith/sdk/types';
import { draftIn } from '../../store/drafts.ts';
import { isAssistant, type Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { lazyModule } from '../../ui/lazy.tsx';
import { withStrings } from '../../i18n/strings.ts';

/**
 * answersModule returns the answer renderer, or undefined while it loads. Using Lazy would briefly blank
 * the message.
 */
export const answersModule = lazyModule(() => withStrings(import('./answers.tsx')));

/** mentionedAssistant returns the ID of the first assistant mentioned in `entities`, if any. */
export const mentionedAssistant = (entities?: readonly TextEntity[]) =>
  entities?.find((e) => e.type === 'mention' && isAssistant(e.value))?.value;

/**
 * Answers renders a chat's streaming answers. It loads no code or data unless the chat involves an
 * assistant.
 */
export function Answers({ dialog: d, rows }: { dialog: Dialog; rows: readonly Message[] }) {
  const takesPart =
    isAssistant(d.peer) ||
    mentionedAssistant(draftIn(d.conversation_id!).entities) ||
    rows.some((m) => isAssistant(m.by) || mentionedAssistant(m.body.content?.text?.entities));
  const Open = takesPart && answersModule()?.OpenAnswers;
  return Open ? <Open dialog={d} rows={rows} /> : null;
}
