// One rule: for whom it allows something, and for whom it never or always does.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, open } from '../api/socket.ts';
import type { SetPrivacyExceptionRequestRule, PrivacyException } from '../api/types.gen.ts';
import { picking } from '../groups/people-picker.tsx';
import { Icon } from '../ui/icons.tsx';
import { Radio } from '../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../ui/sheet.tsx';
import { nameOf, person } from '../store/state.ts';
import { t } from '../i18n/all.ts';
import { isUnder16 } from './report-age.tsx';
import { audiences, choose, ruleFor, rules, type Ruled } from './rules.ts';
import { say } from './strings.ts';

/** So many exceptions are listed. Who has more has chosen the wrong audience. */
const listed = 200;

/** ruling returns the sheet for a rule. */
export const ruling = (act: Ruled) => () => {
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
    if (open.value) void ask();
  }, [open.value, count]);
  const except = (user_ids: readonly string[], rule: SetPrivacyExceptionRequestRule) => {
    const others = (exceptions.value ?? []).filter((e) => !user_ids.includes(e.user_id!));
    exceptions.value =
      rule === 'RULE_UNSPECIFIED'
        ? others
        : [...others, ...user_ids.map((user_id) => ({ user_id, allowed: rule === 'ALLOWED' }))];
    rules.does('Privacy.SetException', { act, user_ids: [...user_ids], rule }).then(ask, ask);
  };
  const now = ruleFor(act)?.audience;
  const part = (allowed: boolean) => (
    <Exceptions
      title={allowed ? say.always : say.never}
      people={exceptions.value?.filter((e) => Boolean(e.allowed) === allowed).map((e) => e.user_id!)}
      drop={(id) => except([id], 'RULE_UNSPECIFIED')}
      add={() =>
        openSheet(
          picking({
            title: `${say.acts[act].name}: ${allowed ? say.always : say.never}`,
            action: t.add,
            back: ruling(act),
            done: (ids) => {
              except(ids, allowed ? 'ALLOWED' : 'REFUSED');
              openSheet(ruling(act));
            },
          }),
        )
      }
    />
  );
  return (
    <Sheet title={say.acts[act].name}>
      <div class="scroll">
        <p class="pad small soft">{say.acts[act].says}</p>
        <ul class="rows">
          {audiences.slice(isUnder16() ? audiences.indexOf('CONTACTS') : 0).map((a) => (
            <Radio
              key={a}
              group={act}
              name={say.audiences[a].name}
              hint={act === 'SEE_NEARBY' && a === 'ACQUAINTED' ? say.directOnly : say.audiences[a].says}
              on={now === a}
              choose={() => choose(act, a)}
            />
          ))}
        </ul>
        {now !== 'EVERYBODY' && part(true)}
        {now !== 'NOBODY' && part(false)}
      </div>
      <footer class="ends">
        <button class="button main" onClick={closeSheet}>
          {say.done}
        </button>
      </footer>
    </Sheet>
  );
};

interface Listed {
  title: string;
  people?: readonly string[];
  add: () => void;
  drop: (id: string) => void;
}

const Exceptions = ({ title, people, add, drop }: Listed) => (
  <section class="except" aria-label={title}>
    <h3>{title}</h3>
    <ul class="chosen">
      {people?.map((id) => (
        <li key={id}>
          <button class="chip on" aria-label={t.without(nameOf(person(id)))} onClick={() => drop(id)}>
            <span class="cut" dir="auto">
              {nameOf(person(id))}
            </span>
            <Icon name="x" small />
          </button>
        </li>
      ))}
      <li>
        <button class="chip" onClick={add}>
          <Icon name="plus" small />
          {say.addPeople}
        </button>
      </li>
    </ul>
  </section>
);
