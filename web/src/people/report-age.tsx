// Reports a user as underage. Available only on servers that ask for users' ages.

import { useSignal } from '@preact/signals';
import { Icon } from '../ui/icons.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { enqueue } from '../store/outbox.ts';
import { nameOf, person } from '../store/state.ts';
import { age } from './minor.ts';
import { strings } from './strings.ts';

export * from './minor.ts';

export const ReportUnderage = ({ id }: { id: string }) =>
  age.value.asked ? (
    <li>
      <button class="wide" onClick={() => openSheet(reporting(id))}>
        <Icon name="flag" />
        {strings.reportAge}
      </button>
    </li>
  ) : null;

const reporting = (user_id: string) => () => {
  const [reason, state] = [useSignal(''), useSignal<'writing' | 'sending' | 'sent'>('writing')];
  const send = (e: Event) => {
    e.preventDefault();
    state.value = 'sending';
    enqueue('Ages.Report', { user_id, reason: reason.value.trim() }).then(
      () => {
        state.value = 'sent';
      },
      () => {
        state.value = 'writing';
      },
    ); // The outbox reports the error.
  };
  return (
    <Sheet title={strings.reportAge}>
      {state.value === 'sent' ? (
        <>
          <p class="soft pad" role="status">
            {strings.ageReported}
          </p>
          <footer class="ends">
            <button class="button main" autofocus onClick={closeSheet}>
              {strings.done}
            </button>
          </footer>
        </>
      ) : (
        <form class="form" onSubmit={send}>
          <p class="small soft">{strings.reportAgeSays(nameOf(person(user_id)))}</p>
          <label class="field">
            <input
              autofocus
              placeholder={strings.howYouKnow}
              aria-label={strings.howYouKnow}
              dir="auto"
              autocomplete="off"
              value={reason.value}
              onInput={(e) => {
                reason.value = e.currentTarget.value;
              }}
            />
          </label>
          <footer class="ends">
            <button class="button main" disabled={!reason.value.trim() || state.value === 'sending'}>
              {strings.report}
            </button>
          </footer>
        </form>
      )}
    </Sheet>
  );
};
