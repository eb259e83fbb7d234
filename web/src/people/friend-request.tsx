// Asks somebody to be a friend, the way they want to be asked.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open, type Refused } from '../api/socket.ts';
import type { FriendRulesResponse } from '../api/types.gen.ts';
import { closeSheet, Sheet } from '../ui/sheet.tsx';
import { refusal } from '../store/outbox.ts';
import { nameOf, person } from '../store/state.ts';
import { t } from '../i18n/all.ts';
import { wayOf } from './friends.ts';
import { pending } from './pending-friends.ts';
import { say } from './strings.ts';

/** longest is how much the server takes of each text. */
const longest = 100;

/** asking returns the sheet for it. */
export const asking = (id: string) => () => {
  const name = nameOf(person(id));
  const rules = useSignal<FriendRulesResponse | undefined>(undefined);
  const text = useSignal('');
  const answers = useSignal<readonly string[]>([]);
  const refused = useSignal('');
  const busy = useSignal(false);
  useEffect(() => {
    if (open.value)
      call('Friends.Rules', { user_id: id }).then(
        (r) => {
          rules.value = r;
        },
        (no: Refused) => {
          refused.value = no.message;
        },
      );
  }, [open.value]);
  const questions = rules.value?.questions ?? [];
  const way = rules.value && wayOf(rules.value);
  const ask = async (e: Event) => {
    e.preventDefault();
    busy.value = true;
    try {
      const { wrong } = await pending.does('Friends.SendRequest', {
        user_id: id,
        text: text.value.trim(),
        answers: questions.map((_, i) => answers.value[i]?.trim() ?? ''),
      });
      if (!wrong) return closeSheet();
      refused.value = say.wrongAnswer;
    } catch (no) {
      refused.value = (no as Refused).message;
      refusal.value = ''; // It is said here.
    }
    busy.value = false;
  };
  const answer = (i: number, says: string) => {
    answers.value = questions.map((_, n) => (n === i ? says : (answers.value[n] ?? '')));
  };
  return (
    <Sheet title={say.askFriend}>
      <form class="form" onSubmit={(e) => void ask(e)}>
        <p class="soft">
          {way === 'NEVER' ? say.noNewFriends(name) : questions.length ? say.hasQuestions(name) : say.askSays(name)}
        </p>
        {questions.map((q, i) => (
          <label key={q} class="asked">
            <b dir="auto">{q}</b>
            <span class="field">
              <input
                dir="auto"
                autocomplete="off"
                maxLength={longest}
                value={answers.value[i] ?? ''}
                onInput={(e) => answer(i, e.currentTarget.value)}
              />
            </span>
          </label>
        ))}
        {(way === 'CONFIRM' || way === 'REVIEW') && (
          <label class="field">
            <input
              autofocus={!questions.length}
              dir="auto"
              maxLength={longest}
              placeholder={say.whoAsks}
              aria-label={say.whoAsks}
              value={text.value}
              onInput={(e) => {
                text.value = e.currentTarget.value;
              }}
            />
          </label>
        )}
        <p class="small wrong" role="alert">
          {refused.value}
        </p>
        <footer class="ends">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button
            class="button main"
            disabled={!way || way === 'NEVER' || busy.value || questions.some((_, i) => !answers.value[i]?.trim())}
          >
            {say.sendRequest}
          </button>
        </footer>
      </form>
    </Sheet>
  );
};
