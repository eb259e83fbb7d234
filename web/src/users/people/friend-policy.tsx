// The setting for how friend requests are accepted: automatically, by approval, or by answering questions.

import { useSignal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import type { KithError } from '../../api/socket.ts';
import type { FriendQuestion } from '@kith/sdk/types';
import { openFilePicker } from '../../components/file-picker.ts';
import { enqueueWithFiles, type AddFile } from '../../messaging/files/send.ts';
import { lastError } from '../../store/outbox.ts';
import { Icon } from '../../ui/icons.tsx';
import { Radio } from '../../ui/rows.tsx';
import { closeSheet, Sheet } from '../../ui/sheet.tsx';
import { t } from '../../i18n/index.ts';
import { friendPolicy, friendPolicyOf, friendPolicies, type FriendPolicy } from './friends.ts';
import { QuestionImage } from './question-image.tsx';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { strings } from './strings.ts';

/** The server's limits on the number of questions and on the length of each question or answer. */
const max = 3;
const longest = 100;

/** A Draft is a question being edited. `file` is an image that has not been uploaded yet. */
type Draft = FriendQuestion & { file?: File };

export function FriendPolicySheet() {
  const chosen = useDraft<FriendPolicy>('friend policy', 'rule', friendPolicyOf(friendPolicy.value ?? {}), true);
  const questions = useDraft<readonly Draft[]>(
    'friend policy',
    'questions',
    (friendPolicy.value?.questions ?? []).map((question, i) => ({ question, image: friendPolicy.value!.images?.[i] })),
    true,
  );
  const [busy, error] = [useSignal(false), useSignal('')];
  const form = useRef<HTMLFormElement>(null);
  const answered = chosen.value === 'ANSWER';
  const asks = answered || chosen.value === 'REVIEW';
  const written = questions.value.filter((q) => q.question?.trim());
  const whole = !asks || (written.length > 0 && (!answered || written.every((q) => q.answer?.trim())));
  const write = (i: number, what: Draft) => {
    error.value = '';
    questions.value = Array.from({ length: Math.max(questions.value.length, i + 1) }, (_, n) =>
      n === i ? { ...questions.value[n], ...what } : (questions.value[n] ?? {}),
    );
  };
  const keep = async (e: Event) => {
    e.preventDefault();
    const sent = asks ? written : [];
    const request = (add?: AddFile) => ({
      rule: chosen.value,
      questions: sent.map(({ question, answer, image, file }) => ({
        question: question!.trim(),
        ...(answered && { answer: answer!.trim() }),
        image: file ? add!(file, file.name, 'image').ref : image,
      })),
    });
    const saved = sent.some((q) => q.file)
      ? enqueueWithFiles('Friends.SetRules', request)
      : friendPolicy.mutate('Friends.SetRules', request());
    if (!sent.some((q) => q.file || q.image)) closeSheet(); // The server can reject an image, so that form stays open.
    [busy.value, error.value] = [true, ''];
    try {
      await submitDraft<unknown>('friend policy', saved);
      if (form.current) closeSheet();
    } catch (err) {
      if (form.current) [busy.value, error.value, lastError.value] = [false, (err as KithError).message, ''];
    }
  };
  return (
    <Sheet title={strings.befriend}>
      <form class="form scroll" ref={form} onSubmit={(e) => void keep(e)}>
        <ul class="rows">
          {friendPolicies.map((w) => (
            <Radio
              key={w}
              group="befriend"
              name={strings.ways[w].name}
              hint={strings.ways[w].description}
              on={chosen.value === w}
              choose={() => {
                chosen.value = w;
              }}
            />
          ))}
        </ul>
        {asks &&
          Array.from({ length: Math.min(max, written.length + 1) }, (_, i) => (
            <fieldset key={i} class="friend-question">
              <Text
                description={strings.question(i + 1)}
                text={questions.value[i]?.question}
                write={(question) => write(i, { question })}
              />
              {answered && questions.value[i]?.question?.trim() && (
                <Text
                  description={strings.rightAnswer}
                  text={questions.value[i]?.answer}
                  write={(answer) => write(i, { answer })}
                />
              )}
              {questions.value[i]?.question?.trim() && (
                <ImageField draft={questions.value[i]} write={(what) => write(i, what)} />
              )}
            </fieldset>
          ))}
        {answered && <p class="small soft">{strings.answersKept}</p>}
        {error.value && (
          <p class="small error-text" role="alert">
            {error.value}
          </p>
        )}
        <footer class="form-actions">
          <button class="button main" disabled={!whole || busy.value}>
            {t.save}
          </button>
        </footer>
      </form>
    </Sheet>
  );
}

function ImageField({ draft: { image, file }, write }: { draft: Draft; write: (what: Draft) => void }) {
  const has = Boolean(image || file);
  const toggle = () =>
    has ? write({ image: undefined, file: undefined }) : openFilePicker('image/*', false, ([file]) => write({ file }));
  return (
    <>
      <QuestionImage place={{ ref: image }} file={file} />
      <button type="button" class="button little" onClick={toggle}>
        <Icon name={has ? 'bin' : 'photo'} small />
        {has ? strings.removeImage : strings.addImage}
      </button>
    </>
  );
}

const Text = ({
  description,
  text = '',
  write,
}: {
  description: string;
  text?: string;
  write: (text: string) => void;
}) => (
  <label class="field">
    <input
      dir="auto"
      autocomplete="off"
      maxLength={longest}
      placeholder={description}
      aria-label={description}
      value={text}
      onInput={(e) => write(e.currentTarget.value)}
    />
  </label>
);
