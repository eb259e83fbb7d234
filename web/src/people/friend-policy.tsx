// The setting for how friend requests are accepted: automatically, by approval, or by answering questions.

import { useSignal } from '@preact/signals';
import type { FriendQuestion } from '../api/types.gen.ts';
import { Radio } from '../ui/rows.tsx';
import { closeSheet, Sheet } from '../ui/sheet.tsx';
import { t } from '../i18n/all.ts';
import { friendPolicy, friendPolicyOf, friendPolicies, type FriendPolicy } from './friends.ts';
import { strings } from './strings.ts';

/** The server's limits on the number of questions and on the length of each question or answer. */
const most = 3;
const longest = 100;

export function FriendPolicySheet() {
  const chosen = useSignal<FriendPolicy>(friendPolicyOf(friendPolicy.value ?? {}));
  const questions = useSignal<readonly FriendQuestion[]>(
    (friendPolicy.value?.questions ?? []).map((question) => ({ question })),
  );
  const answered = chosen.value === 'ANSWER';
  const asks = answered || chosen.value === 'REVIEW';
  const written = questions.value.filter((q) => q.question?.trim());
  const whole = !asks || (written.length > 0 && (!answered || written.every((q) => q.answer?.trim())));
  const write = (i: number, what: FriendQuestion) => {
    questions.value = Array.from({ length: Math.max(questions.value.length, i + 1) }, (_, n) =>
      n === i ? { ...questions.value[n], ...what } : (questions.value[n] ?? {}),
    );
  };
  const keep = (e: Event) => {
    e.preventDefault();
    closeSheet();
    const sent = asks
      ? written.map((q) => ({ question: q.question!.trim(), ...(answered && { answer: q.answer!.trim() }) }))
      : [];
    friendPolicy.does('Friends.SetRules', { rule: chosen.value, questions: sent }).catch(() => {}); // The outbox reports the error.
  };
  return (
    <Sheet title={strings.befriend}>
      <form class="form scroll" onSubmit={keep}>
        <ul class="rows">
          {friendPolicies.map((w) => (
            <Radio
              key={w}
              group="befriend"
              name={strings.ways[w].name}
              hint={strings.ways[w].says}
              on={chosen.value === w}
              choose={() => {
                chosen.value = w;
              }}
            />
          ))}
        </ul>
        {asks &&
          Array.from({ length: Math.min(most, written.length + 1) }, (_, i) => (
            <fieldset key={i} class="asked">
              <Text
                says={strings.question(i + 1)}
                text={questions.value[i]?.question}
                write={(question) => write(i, { question })}
              />
              {answered && questions.value[i]?.question?.trim() && (
                <Text
                  says={strings.rightAnswer}
                  text={questions.value[i]?.answer}
                  write={(answer) => write(i, { answer })}
                />
              )}
            </fieldset>
          ))}
        {answered && <p class="small soft">{strings.answersKept}</p>}
        <footer class="ends">
          <button class="button main" disabled={!whole}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

const Text = ({ says, text = '', write }: { says: string; text?: string; write: (text: string) => void }) => (
  <label class="field">
    <input
      dir="auto"
      autocomplete="off"
      maxLength={longest}
      placeholder={says}
      aria-label={says}
      value={text}
      onInput={(e) => write(e.currentTarget.value)}
    />
  </label>
);
