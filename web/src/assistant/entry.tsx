// What every chat knows of assistants. Only this file of the folder is in the first load.

import { signal } from '@preact/signals';
import type { TextEntity } from '../api/types.gen.ts';
import { draftIn } from '../messages/drafts.ts';
import { isAssistant, type Dialog } from '../store/dialog.ts';
import type { Message } from '../store/log.ts';

const loaded = signal<typeof import('./answers.tsx') | undefined>(undefined);

/** answersModule returns what draws answers, once it is loaded. Lazy would not do: it leaves a message empty for a moment. */
export function answersModule() {
  if (!loaded.value)
    import('./answers.tsx').then(
      (m) => {
        loaded.value = m;
      },
      () => {},
    ); // Until then an answer is plain text.
  return loaded.value;
}

/** mentionedAssistant returns the assistant that a text mentions. */
export const mentionedAssistant = (entities?: readonly TextEntity[]) =>
  entities?.find((e) => e.type === 'mention' && isAssistant(e.value))?.value;

/** Answers are those that are still growing. Nothing is loaded or asked in a chat in which no assistant takes part. */
export function Answers({ dialog: d, rows }: { dialog: Dialog; rows: readonly Message[] }) {
  const takesPart =
    isAssistant(d.peer) ||
    mentionedAssistant(draftIn(d.conversation_id!).entities) ||
    rows.some((m) => isAssistant(m.by) || mentionedAssistant(m.body.content?.text?.entities));
  const Open = takesPart && answersModule()?.OpenAnswers;
  return Open ? <Open dialog={d} rows={rows} /> : null;
}
