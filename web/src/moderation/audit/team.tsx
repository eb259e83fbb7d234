// The staff section "Team", where admins change the roles of other users.

import { useSignal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import type { StaffMemberRole, StaffRosterEntry } from '@kith/sdk/types';
import { HelpRow, useCaseAction } from '../cases/forms.tsx';
import { joinLabels, label } from '../cases/labels.ts';
import { peoplePickerSheet } from '../../components/people-picker.tsx';
import { t } from '../../i18n/index.ts';
import { me, nameOf, person } from '../../store/state.ts';
import { useQuery } from '../../store/queries.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows, Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { strings } from './strings.ts';
import './audit.css';

const allRoles = ['SUPPORT', 'MODERATOR', 'PRIVACY', 'AUDITOR', 'ADMIN'] as const;

export function Team() {
  const [members] = useQuery(
    async () => (await call('Staff.List', {})).members ?? [],
    (event) => event.type === 'StaffRolesChanged',
  );
  if (!members.value) return members.value === null ? <p class="small soft">{strings.unavailable}</p> : null;
  // The server updates its list shortly after a change, so refetching could show the old roles.
  const update = (changed: StaffRosterEntry) => {
    const byId = new Map([...(members.value ?? []), changed].map((m) => [m.user_id, m]));
    members.value = [...byId.values()].filter((m) => m.roles?.length);
  };
  const edit = (member: StaffRosterEntry) => openSheet(() => <RolesSheet member={member} onSaved={update} />);
  const picker = peoplePickerSheet({
    form: 'staff member',
    title: strings.addMember,
    action: strings.chooseRoles,
    max: 1,
    humansOnly: true,
    without: members.value.map((m) => m.user_id!),
    done: ([user_id]) => edit({ user_id }),
  });
  return (
    <div class="audit-page">
      <Rows>
        <HelpRow icon="plus" name={strings.addMember} onClick={() => openSheet(picker)} />
      </Rows>
      <ul class="card rows" aria-label={strings.team}>
        {members.value.map((m) => (
          <li key={m.user_id}>
            {m.user_id === me.value ? (
              <Member {...m} />
            ) : (
              <button class="wide help-row" onClick={() => edit(m)}>
                <Member {...m} />
                <Icon name="next" small />
              </button>
            )}
          </li>
        ))}
      </ul>
      <p class="small soft">{strings.teamHint}</p>
    </div>
  );
}

const Member = ({ user_id = '', roles = [] }: StaffRosterEntry) => (
  <>
    <PersonAvatar id={user_id} size={36} />
    <RowLabel name={nameOf(person(user_id))} hint={joinLabels(...roles.map((role) => label(strings.roles, role)))} />
  </>
);

function RolesSheet({ member, onSaved }: { member: StaffRosterEntry; onSaved: (member: StaffRosterEntry) => void }) {
  const user_id = member.user_id!;
  const user = person(user_id);
  const chosen = useSignal(member.roles ?? []);
  const { run, busy, error } = useCaseAction();
  const save = async (roles: StaffMemberRole[]) => {
    if (!(await run('Staff.Set', { user_id, roles }))) return;
    onSaved({ user_id, roles });
    closeSheet();
  };
  return (
    <Sheet title={nameOf(user)}>
      <div class="form scroll">
        <p class="small soft">{joinLabels(user.username && `@${user.username}`, `ID ${user_id}`)}</p>
        <ul class="rows">
          {allRoles.map((role) => (
            <Switch
              key={role}
              name={strings.roles[role]}
              hint={strings.roleHints[role]}
              on={chosen.value.includes(role)}
              set={(on) => {
                chosen.value = allRoles.filter((r) => (r === role ? on : chosen.value.includes(r)));
              }}
            />
          ))}
        </ul>
        {error}
      </div>
      <footer class="form-actions">
        {member.roles && (
          <button class="button" disabled={busy} onClick={() => save([])}>
            {strings.removeMember}
          </button>
        )}
        <button class="button main" disabled={busy || !chosen.value.length} onClick={() => save(chosen.value)}>
          {t.save}
        </button>
      </footer>
    </Sheet>
  );
}

export const SecondFactorRequired = () => (
  <div class="empty-state grow pad">
    <Icon name="lock" />
    <p class="soft">{strings.secondFactor}</p>
    <a class="button main" href="#/settings/security">
      {strings.securitySettings}
    </a>
  </div>
);
