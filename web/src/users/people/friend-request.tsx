import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected, type KithError } from '../../api/socket.ts';
import type { FriendRulesResponse } from '@kith/sdk/types';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { lastError } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { friendPolicyOf } from './friends.ts';
import { pendingFriends } from '../../store/pending-friends.ts';
import { QuestionImage } from './question-image.tsx';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';

/** The server's length limit for the introduction and for each answer. */
const longest = 100;

/**
 * friendRequestSheet returns the form for sending a friend request. Its fields depend on the recipient's
 * policy.
 */
export const friendRequestSheet = (id: string) => () => {
  const name = nameOf(person(id));
  const rules = useSignal<FriendRulesResponse | undefined>(undefined);
  const form = `friend request ${id}`;
  const text = useDraft(form, 'text', '');
  const answers = useDraft<readonly string[]>(form, 'answers', []);
  const refused = useSignal('');
  const busy = useSignal(false);
  useEffect(() => {
    if (connected.value)
      call('Friends.Rules', { user_id: id }).then(
        (r) => {
          rules.value = r;
        },
        (error: KithError) => {
          refused.value = error.message;
        },
      );
  }, [connected.value]);
  const questions = rules.value?.questions ?? [];
  const way = rules.value && friendPolicyOf(rules.value);
  const ask = async (e: Event) => {
    e.preventDefault();
    busy.value = true;
    try {
      const { wrong } = await pendingFriends.mutate('Friends.SendRequest', {
        user_id: id,
        text: text.value.trim(),
        answers: questions.map((_, i) => answers.value[i]?.trim() ?? ''),
      });
      if (!wrong) {
        clearDraft(form);
        return closeSheet();
      }
      refused.value = strings.wrongAnswer;
    } catch (error) {
      refused.value = (error as KithError).message;
      lastError.value = ''; // The form shows the error instead.
    }
    busy.value = false;
  };
  const answer = (i: number, description: string) => {
    answers.value = questions.map((_, n) => (n === i ? description : (answers.value[n] ?? '')));
  };
  return (
    <Sheet title={strings.askFriend}>
      <form class="form scroll" onSubmit={(e) => void ask(e)}>
        <p class="soft">
          {way === 'NEVER'
            ? strings.noNewFriends(name)
            : questions.length
              ? strings.hasQuestions(name)
              : strings.askDescription(name)}
        </p>
        {questions.map((q, i) => (
          <label key={q} class="friend-question">
            <b dir="auto">{q}</b>
            <QuestionImage place={{ ref: rules.value!.images?.[i], user_id: id }} />
            <span class="field">
              <input
                dir="auto"
                autocomplete="off"
                maxLength={longest}
                placeholder={strings.yourAnswer}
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
              placeholder={strings.whoAsks}
              aria-label={strings.whoAsks}
              value={text.value}
              onInput={(e) => {
                text.value = e.currentTarget.value;
              }}
            />
          </label>
        )}
        <p class="small error-text" role="alert">
          {refused.value}
        </p>
        <footer class="form-actions">
          <button type="button" class="button" onClick={closeSheet}>
            {t.cancel}
          </button>
          <button
            class="button main"
            disabled={!way || way === 'NEVER' || busy.value || questions.some((_, i) => !answers.value[i]?.trim())}
          >
            {strings.sendRequest}
          </button>
        </footer>
      </form>
    </Sheet>
  );
};
