// The forms with which staff correct an age, erase an underage account, or restore a lost account.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import { findUser } from '../cases/find-user.ts';
import { joinLabels } from '../cases/labels.ts';
import type { CasePanelProps, OutcomeFieldsProps } from '../cases/types.ts';
import { toPerson } from '../../route.ts';
import { useQuery } from '../../store/queries.ts';
import { strings } from './strings.ts';

/** How long to wait after a keystroke before looking up a user, in ms. */
const lookupDelay = 400;

export const CorrectAgeFields = ({ case: c, decision, set }: OutcomeFieldsProps) => (
  <>
    <DeclaredAge caseId={c.id!} />
    <p class="small soft">{strings.birthDateHint}</p>
    <label class="field">
      <input
        type="date"
        required
        aria-label={strings.birthDate}
        defaultValue={decision.birth_date}
        onInput={(e) => set({ birth_date: e.currentTarget.value })}
      />
    </label>
  </>
);

export const EraseUnderageFields = ({ case: c }: OutcomeFieldsProps) => (
  <>
    <DeclaredAge caseId={c.id!} />
    <p class="small soft">{strings.eraseHint}</p>
  </>
);

function DeclaredAge({ caseId }: { caseId: number }) {
  const [age] = useQuery(
    () => call('Ages.Review', { case_id: caseId }),
    () => false,
  );
  if (!age.value) return null;
  const { band = 'AGE_UNKNOWN', min_age } = age.value;
  return <p>{joinLabels(strings.declaredAge(strings.bands[band]), min_age ? strings.minAge(min_age) : '')}</p>;
}

export function RestoreAccessFields({ decision, set }: OutcomeFieldsProps) {
  const typed = useSignal(decision.lost_user_id ?? '');
  const text = typed.value.trim();
  useEffect(() => {
    const lookUp = async () => {
      // If the lookup fails, the text is submitted as typed, and the server's error explains the problem.
      const id = await findUser(text);
      if (id !== text && typed.peek().trim() === text) set({ lost_user_id: id });
    };
    const timer = setTimeout(lookUp, lookupDelay);
    return () => clearTimeout(timer);
  }, [text]);
  return (
    <>
      <p class="small soft">{strings.restoreHint}</p>
      <label class="field">
        <input
          required
          autocapitalize="off"
          placeholder={strings.lostAccount}
          aria-label={strings.lostAccount}
          value={typed.value}
          onInput={(e) => {
            typed.value = e.currentTarget.value;
            set({ lost_user_id: typed.value.trim() });
          }}
        />
      </label>
      {decision.lost_user_id !== text && <LostAccount id={decision.lost_user_id} />}
    </>
  );
}

/** ProposedRestore shows the approver the lost account, which the case's history omits. */
export const ProposedRestore = ({ case: c }: CasePanelProps) => <LostAccount id={c.proposal?.lost_user_id} />;

const LostAccount = ({ id }: { id?: string }) =>
  id ? (
    <p class="notice">
      <span>
        {strings.accountToRestore} <a href={toPerson(id)}>{id}</a>
      </span>
    </p>
  ) : null;
