// The list and editor for custom roles.

import type { CustomRole, GetGroupResponse } from '@kith/sdk/types';
import { Icon } from '../../ui/icons.tsx';
import { Select, RowLabel } from '../../ui/rows.tsx';
import { closeSheet, confirm, openSheet, Sheet } from '../../ui/sheet.tsx';
import { enqueue } from '../../store/outbox.ts';
import { t } from '../../i18n/index.ts';
import { rightNames, roleSummary } from './moderation.tsx';
import { allRights, difference, applicableRights, type Right } from './rights.ts';
import { strings } from './strings.ts';
import { submitDraft, useDraft } from '../../components/form-drafts.ts';
import { useAction } from '../../store/action.ts';

export function CustomRoles({ group }: { group: GetGroupResponse }) {
  return (
    <>
      <p class="small soft above">{strings.rolesSay}</p>
      <ul class="card rows people">
        <li>
          <button
            class="wide"
            aria-haspopup="dialog"
            onClick={() => openSheet(() => <Editor group={group} old={{}} />)}
          >
            <i class="avatar add">
              <Icon name="plus" />
            </i>
            {strings.newRole}
          </button>
        </li>
        {group.roles?.map((role) => (
          <li key={role.id}>
            <button
              class="wide"
              aria-haspopup="dialog"
              onClick={() => openSheet(() => <Editor group={group} old={role} />)}
            >
              <RowLabel name={role.name!} hint={roleSummary(role)} />
              <Icon name="next" small />
            </button>
          </li>
        ))}
      </ul>
    </>
  );
}

function Editor({ group, old }: { group: GetGroupResponse; old: CustomRole }) {
  const conversation_id = group.conversation_id!;
  const form = `role ${conversation_id} ${old.id ?? 0}`;
  const role = useDraft(form, 'role', old, true);
  const { busy, error, handler } = useAction();
  const { name = '', allows = [], denies = [] } = role.value;
  const set = (right: Right) => (to: string) => {
    const now = (list: typeof allows, has: boolean) => [...list.filter((r) => r !== right), ...(has ? [right] : [])];
    role.value = { ...role.value, allows: now(allows, to === 'allowed'), denies: now(denies, to === 'denied') };
  };
  const save = handler(() => {
    const request = { conversation_id, name, allows, denies };
    return submitDraft<unknown>(
      form,
      old.id ? enqueue('Groups.ChangeRole', { ...request, role_id: old.id }) : enqueue('Groups.CreateRole', request),
    ).then(closeSheet);
  });
  const remove = () =>
    confirm(
      strings.deleteRoleAsk(old.name!),
      strings.deleteRoleDescription,
      strings.deleteRole,
      () => void enqueue('Groups.DeleteRole', { conversation_id, role_id: old.id }),
    );
  const among = [
    ['usual', strings.asUsual],
    ['allowed', strings.allowed],
    ['denied', strings.denied],
  ] as const;
  return (
    <Sheet title={old.id ? strings.editRole : strings.newRole}>
      <form id="role" class="form scroll" onSubmit={save}>
        <label class="field">
          <input
            autofocus
            maxLength={32}
            placeholder={strings.roleName}
            aria-label={strings.roleName}
            dir="auto"
            value={name}
            onInput={(e) => {
              role.value = { ...role.value, name: e.currentTarget.value };
            }}
          />
        </label>
        <ul class="rows">
          {applicableRights(allRights, group).map((right) => (
            <Select
              key={right}
              name={strings.rights[right]}
              among={among}
              now={allows.includes(right) ? 'allowed' : denies.includes(right) ? 'denied' : 'usual'}
              set={group.rights?.includes(right) ? set(right) : undefined}
            />
          ))}
        </ul>
      </form>
      <ChangePreview group={group} from={old} to={role.value} refused={error} />
      <footer class="form-actions">
        {old.id && (
          <button class="button bad" onClick={remove}>
            {strings.deleteRole}
          </button>
        )}
        <button form="role" class="button main" disabled={busy || !name.trim()}>
          {t.save}
        </button>
      </footer>
    </Sheet>
  );
}

/**
 * ChangePreview lists the rights that holders of the role would gain or lose. Roles cannot grant rights to
 * channel subscribers.
 */
function ChangePreview({
  group,
  from,
  to,
  refused,
}: {
  group: GetGroupResponse;
  from: CustomRole;
  to: CustomRole;
  refused: string;
}) {
  const forMembers = (role: CustomRole) => (group.type === 'CHANNEL' ? { denies: role.denies } : role);
  const member = difference(group.permissions!, 'MEMBER', forMembers(from), forMembers(to));
  const admin = difference(group.permissions!, 'ADMIN', from, to);
  const lines = (
    [
      ['gains', strings.gains, member.gains],
      ['loses', strings.loses, member.loses],
      ['gains', strings.adminGains, admin.gains.filter((r) => !member.gains.includes(r))],
      ['loses', strings.adminLoses, admin.loses.filter((r) => !member.loses.includes(r))],
    ] as const
  ).filter(([, , rights]) => rights.length);
  return (
    <div class="outcome small" role="status" tabIndex={0}>
      {refused && <p class="error-text">{refused}</p>}
      {lines.map(([kind, description, rights]) => (
        <p key={description} class={kind}>
          <b>{description}</b> {rightNames(rights)}
        </p>
      ))}
      {!lines.length && <p class="soft">{strings.noChange}</p>}
    </div>
  );
}
