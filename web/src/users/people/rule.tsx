import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { SetPrivacyExceptionRequestRule, PrivacyException } from '@kith/sdk/types';
import { peoplePickerSheet } from '../../components/people-picker.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Radio } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { nameOf, person } from '../../store/state.ts';
import { t } from '../../i18n/index.ts';
import { isUnder16 } from '../../store/age.ts';
import { audiences, setAudience, ruleFor, rules, type RuleAction } from './rules.ts';
import { strings } from './strings.ts';
import { usesFriends } from './friends.ts';

/** The maximum number of exceptions shown. The list is not paginated. */
const listed = 200;

/** ruleSheet returns the sheet for editing a privacy rule's audience and exceptions. */
export const ruleSheet = (act: RuleAction) => () => {
  const exceptions = useSignal<readonly PrivacyException[] | undefined>(undefined);
  const count = ruleFor(act)?.exceptions;
  const ask = () =>
    call('Privacy.Exceptions', { act, limit: listed }).then(
      (r) => {
        exceptions.value = r.exceptions ?? [];
      },
      () => {},
    );
  useEffect(() => {
    if (connected.value) void ask();
  }, [connected.value, count]);
  const except = (user_ids: readonly string[], rule: SetPrivacyExceptionRequestRule) => {
    const others = (exceptions.value ?? []).filter((e) => !user_ids.includes(e.user_id!));
    exceptions.value =
      rule === 'RULE_UNSPECIFIED'
        ? others
        : [...others, ...user_ids.map((user_id) => ({ user_id, allowed: rule === 'ALLOWED' }))];
    rules.mutate('Privacy.SetException', { act, user_ids: [...user_ids], rule }).then(ask, ask);
  };
  const now = ruleFor(act)?.audience;
  const choices = audiences
    .slice(isUnder16() ? audiences.indexOf('CONTACTS') : 0)
    .filter((a) => a !== 'FRIENDS' || a === now || usesFriends());
  const part = (allowed: boolean) => (
    <Exceptions
      title={allowed ? strings.always : strings.never}
      people={exceptions.value?.filter((e) => Boolean(e.allowed) === allowed).map((e) => e.user_id!)}
      drop={(id) => except([id], 'RULE_UNSPECIFIED')}
      add={() =>
        openSheet(
          peoplePickerSheet({
            form: `exceptions ${act} ${allowed}`,
            title: `${strings.acts[act].name}: ${allowed ? strings.always : strings.never}`,
            action: t.add,
            back: ruleSheet(act),
            done: (ids) => {
              except(ids, allowed ? 'ALLOWED' : 'REFUSED');
              openSheet(ruleSheet(act));
            },
          }),
        )
      }
    />
  );
  return (
    <Sheet title={strings.acts[act].name}>
      <div class="scroll">
        <p class="pad small soft">{strings.acts[act].description}</p>
        <ul class="rows">
          {choices.map((a) => (
            <Radio
              key={a}
              group={act}
              name={strings.audiences[a].name}
              hint={act === 'SEE_NEARBY' && a === 'ACQUAINTED' ? strings.directOnly : strings.audiences[a].description}
              on={now === a}
              choose={() => setAudience(act, a)}
            />
          ))}
        </ul>
        {now !== 'EVERYBODY' && part(true)}
        {now !== 'NOBODY' && part(false)}
      </div>
      <footer class="form-actions">
        <button class="button main" onClick={closeSheet}>
          {strings.done}
        </button>
      </footer>
    </Sheet>
  );
};

interface ExceptionsProps {
  title: string;
  people?: readonly string[];
  add: () => void;
  drop: (id: string) => void;
}

const Exceptions = ({ title, people, add, drop }: ExceptionsProps) => (
  <section class="except" aria-label={title}>
    <h3>{title}</h3>
    <ul class="chosen">
      {people?.map((id) => (
        <li key={id}>
          <button class="chip on" aria-label={t.without(nameOf(person(id)))} onClick={() => drop(id)}>
            <span class="truncate" dir="auto">
              {nameOf(person(id))}
            </span>
            <Icon name="x" small />
          </button>
        </li>
      ))}
      <li>
        <button class="chip" onClick={add}>
          <Icon name="plus" small />
          {strings.addPeople}
        </button>
      </li>
    </ul>
  </section>
);
