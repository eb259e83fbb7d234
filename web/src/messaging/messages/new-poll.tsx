// The form for creating a poll or quiz.

import type { CreatePollRequest } from '@kith/sdk/types';
import type { Dialog } from '../../store/dialog.ts';
import { checkOutboxRoom, enqueue } from '../../store/outbox.ts';
import { Select, Switch } from '../../ui/rows.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { Icon } from '../../ui/icons.tsx';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { t, formatRelative } from '../../i18n/index.ts';

/** The server's length limits. */
const longest = { question: 300, option: 100, explanation: 200 };
const mostOptions = 12;

const hour = 3600;
const ends = [0, hour, 24 * hour, 3 * 24 * hour, 7 * 24 * hour, 30 * 24 * hour];

export interface PollDraft {
  question: string;
  options: string[];
  anonymous: boolean;
  multiple: boolean;
  quiz: boolean;
  right: number;
  explanation: string;
  seconds: number;
}

/** request converts a poll draft to an API request. It returns undefined if the draft is incomplete. */
export function request(a: PollDraft): Omit<CreatePollRequest, 'conversation_id'> | undefined {
  const options = a.options.map((o) => o.trim()).filter(Boolean);
  const right = a.options.slice(0, a.right).filter((o) => o.trim()).length; // Renumber the correct answer, skipping blank options.
  if (!a.question.trim() || options.length < 2 || (a.quiz && !a.options[a.right - 1]?.trim())) return undefined;
  return {
    question: a.question.trim(),
    options,
    anonymous: a.anonymous,
    multiple: a.multiple && !a.quiz,
    seconds: a.seconds,
    ...(a.quiz && { quiz: { option: right, explanation: a.explanation.trim() } }),
  };
}

export const emptyPoll: PollDraft = {
  question: '',
  options: ['', ''],
  anonymous: false,
  multiple: false,
  quiz: false,
  right: 0,
  explanation: '',
  seconds: 0,
};

export function NewPoll({ dialog: d }: { dialog: Dialog }) {
  const conversation_id = d.conversation_id!;
  const form = `poll ${conversation_id}`;
  const draft = useDraft(form, 'poll', emptyPoll);
  const ready = request(draft.value);
  const submit = (e: Event) => {
    e.preventDefault();
    if (!ready || !checkOutboxRoom()) return;
    closeSheet();
    clearDraft(form); // A poll that fails stays in the chat.
    void enqueue('Polls.Create', { conversation_id, ...ready });
  };
  return (
    <Sheet title={t.newPoll}>
      <form class="form scroll" onSubmit={submit}>
        <PollFields
          draft={draft.value}
          direct={Boolean(d.peer)}
          change={(next) => {
            draft.value = next;
          }}
        />
        <footer class="form-actions">
          <button class="button main" disabled={!ready}>
            {t.createPoll}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

export function PollFields({
  draft,
  direct,
  change,
}: {
  draft: PollDraft;
  direct?: boolean;
  change: (next: PollDraft) => void;
}) {
  const set = (what: Partial<PollDraft>) => change({ ...draft, ...what });
  const { question, quiz, multiple, anonymous, explanation, seconds } = draft;
  return (
    <>
      <label class="field">
        <input
          autofocus
          placeholder={t.question}
          aria-label={t.question}
          maxLength={longest.question}
          dir="auto"
          value={question}
          onInput={(e) => set({ question: e.currentTarget.value })}
        />
      </label>
      <Options draft={draft} set={set} />
      {quiz && (
        <label class="field">
          <input
            placeholder={t.explanation}
            aria-label={t.explanation}
            maxLength={longest.explanation}
            dir="auto"
            value={explanation}
            onInput={(e) => set({ explanation: e.currentTarget.value })}
          />
        </label>
      )}
      <ul class="rows">
        {!direct && <Switch name={t.anonymousVotes} on={anonymous} set={(on) => set({ anonymous: on })} />}
        {!quiz && <Switch name={t.severalAnswers} on={multiple} set={(on) => set({ multiple: on })} />}
        <Switch name={t.isQuiz} on={quiz} set={(on) => set({ quiz: on, right: 0 })} />
        <Select
          name={t.closes}
          now={seconds}
          among={ends.map((s) => [s, s ? formatRelative(s) : t.never])}
          set={(to) => set({ seconds: to })}
        />
      </ul>
    </>
  );
}

/** Options renders the option fields, with a blank one at the end until the limit is reached. */
function Options({ draft, set }: { draft: PollDraft; set: (what: Partial<PollDraft>) => void }) {
  const write = (i: number, text: string) => {
    const options = draft.options.map((o, n) => (n === i ? text : o));
    if (options.at(-1) && options.length < mostOptions) options.push('');
    set({ options });
  };
  const next = (e: KeyboardEvent) => {
    if (e.key !== 'Enter') return;
    const after = (e.currentTarget as HTMLElement)
      .closest('li')!
      .nextElementSibling?.querySelector<HTMLElement>('input[type=text]');
    if (after) {
      e.preventDefault();
      after.focus();
    }
  };
  return (
    <ol class="options">
      {draft.options.map((option, i) => (
        <li key={i}>
          {draft.quiz && (
            <label class="icon" title={t.rightAnswer}>
              <input
                type="radio"
                class="sr"
                name="right"
                aria-label={t.isRight(option || `${i + 1}`)}
                checked={draft.right === i + 1}
                onChange={() => set({ right: i + 1 })}
              />
              <i class="tick">{draft.right === i + 1 && <Icon name="check" small />}</i>
            </label>
          )}
          <label class="field grow">
            <input
              type="text"
              placeholder={t.option(i + 1)}
              aria-label={t.option(i + 1)}
              maxLength={longest.option}
              dir="auto"
              value={option}
              onInput={(e) => write(i, e.currentTarget.value)}
              onKeyDown={next}
            />
          </label>
        </li>
      ))}
    </ol>
  );
}
