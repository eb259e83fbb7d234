import { safetyNumberSheets } from '../../../slots/people.ts';
import { nameOf, person } from '../../../store/state.ts';
import { Icon } from '../../../ui/icons.tsx';
import { RowLabel } from '../../../ui/rows.tsx';
import { openSheet, Sheet } from '../../../ui/sheet.tsx';
import { strings } from '../strings.ts';

export const showSafetyNumber = (user: string) => safetyNumberSheets.first(user);

/** Verified marks a call whose peers are all verified, and leads to their safety numbers. */
export function Verified({ users }: { users: string[] }) {
  const Details = () => (
    <Sheet title={strings.verified}>
      <p class="soft pad">{strings.verifiedHint}</p>
      <ul class="rows scroll">
        {users.map((user) => (
          <li key={user}>
            <button class="wide" onClick={() => showSafetyNumber(user)}>
              <RowLabel name={nameOf(person(user))} hint={strings.viewSafetyNumber} />
            </button>
          </li>
        ))}
      </ul>
    </Sheet>
  );
  return (
    <button class="call-verified" aria-haspopup="dialog" onClick={() => openSheet(Details)}>
      <Icon name="lock" small />
      {strings.verified}
    </button>
  );
}
