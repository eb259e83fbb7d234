// Buttons that share the displayed content with an assistant for a single question.

import { assistantQuestions, type GrantScope } from '../../slots/catch-up.ts';
import { assistantForScope, assistants } from '../../store/assistants.ts';
import { mayMessage } from '../../store/directs.ts';
import { Icon } from '../../ui/icons.tsx';
import { strings } from './strings.ts';

interface Props {
  about: GrantScope;
  question: string;
  label: (assistant: string) => string;
}

export function AskAssistant({ about, question, label }: Props) {
  const offered = assistants().filter((a) => mayMessage(a.user_id!));
  const assistant = assistantForScope(about.scope, offered);
  if (!assistant || !assistantQuestions.isFilled) return null;
  return (
    <button class="button little ask-assistant" onClick={() => void assistantQuestions.first(about, question)}>
      <Icon name="ask" small />
      <span class="truncate">{label(assistant.name ?? '')}</span>
    </button>
  );
}

/** messageGrant returns a grant scope that covers only the given messages. */
export const messageGrant = (all: readonly { conversation_id?: number; seq?: number }[]): GrantScope => ({
  scope: 'MESSAGES',
  messages: all.map(({ conversation_id, seq }) => ({ conversation_id, seq })),
});

export const AskForAdvice = () => (
  <AskAssistant about={{ scope: 'RECOMMENDATIONS' }} question={strings.adviseQuestion} label={strings.advise} />
);
