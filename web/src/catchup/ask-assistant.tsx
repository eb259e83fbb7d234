// With an assistant, the same things can be put to it: a press lets it read them, for one question.

import { askAbout, type About } from '../assistant/ask.ts';
import { reader } from '../assistant/catalog.ts';
import { Icon } from '../ui/icons.tsx';
import { say } from './strings.ts';

interface Props {
  about: About;
  question: string;
  label: (assistant: string) => string;
}

export function Better({ about, question, label }: Props) {
  const assistant = reader(about.scope);
  if (!assistant) return null;
  return (
    <button class="button little better" onClick={() => void askAbout(about, question)}>
      <Icon name="ask" small />
      <span class="cut">{label(assistant.name ?? '')}</span>
    </button>
  );
}

/** chosen is the grant for some messages. */
export const chosen = (all: readonly { conversation_id?: number; seq?: number }[]): About => ({
  scope: 'MESSAGES',
  messages: all.map(({ conversation_id, seq }) => ({ conversation_id, seq })),
});

export const Advise = () => (
  <Better about={{ scope: 'RECOMMENDATIONS' }} question={say.adviseQuestion} label={say.advise} />
);
