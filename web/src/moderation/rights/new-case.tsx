// The staff page for entering a user's letter or a legal order.

import type { OpenCaseRequest } from '@kith/sdk/types';
import { findUser } from '../cases/find-user.ts';
import { localInputValue, TextArea, useCaseAction } from '../cases/forms.tsx';
import { navigate, toStaff } from '../../route.ts';
import type { Section } from '../cases/types.ts';
import { Radio, Rows, Select, Switch } from '../../ui/rows.tsx';
import { Input, rightOptions } from './controls.tsx';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';

export const newCaseSection: Section = { icon: 'letter', roles: ['PRIVACY'], title: () => strings.newCase, Page };

function Page() {
  const draft = useDraft<Partial<OpenCaseRequest>>('new case', 'case', {
    kind: 'RIGHTS',
    right: 'ACCESS',
    confidential: false,
  });
  const set = (patch: Partial<OpenCaseRequest>) => {
    draft.value = { ...draft.value, ...patch };
  };
  const { kind, text, right, identity_check, due_at, confidential } = draft.value;
  const isLetter = kind === 'RIGHTS';
  const { run, busy, error } = useCaseAction();
  async function submit(event: Event) {
    event.preventDefault();
    const user_id = await findUser(draft.value.user_id!.trim());
    const opened = await run('Cases.Open', {
      kind,
      user_id,
      text,
      ...(isLetter ? { right, identity_check } : { due_at, confidential }),
    });
    if (!opened) return;
    clearDraft('new case');
    navigate(toStaff(opened.case_id!));
  }
  return (
    <form class="new-case" aria-label={strings.newCase} onSubmit={submit}>
      <Rows>
        <Radio
          group="kind"
          name={strings.letter}
          hint={strings.letterHint}
          on={isLetter}
          choose={() => set({ kind: 'RIGHTS' })}
        />
        <Radio
          group="kind"
          name={strings.order}
          hint={strings.orderHint}
          on={!isLetter}
          choose={() => set({ kind: 'LEGAL' })}
        />
      </Rows>
      <Input label={strings.user} initial={draft.value.user_id} required set={(user_id) => set({ user_id })} />
      <TextArea label={strings.summary} required value={text} set={(text) => set({ text })} />
      {isLetter ? (
        <TextArea
          label={strings.identityCheck}
          required
          value={identity_check}
          set={(identity_check) => set({ identity_check })}
        />
      ) : (
        <Input
          label={strings.deadline}
          initial={localInputValue(due_at).slice(0, 10)}
          type="date"
          required
          set={(date) => set({ due_at: Date.parse(`${date}T23:59`) })}
        />
      )}
      <Rows>
        {isLetter ? (
          <Select name={strings.right} now={right!} among={rightOptions()} set={(right) => set({ right })} />
        ) : (
          <Switch
            name={strings.confidential}
            hint={strings.confidentialHint}
            on={confidential}
            set={(confidential) => set({ confidential })}
          />
        )}
      </Rows>
      {error}
      <button class="button main" aria-disabled={busy}>
        {strings.openCase}
      </button>
    </form>
  );
}
