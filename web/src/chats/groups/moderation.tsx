// Sheets for assigning roles to, restricting or banning a member. Each sheet fetches its own data, so any
// screen can open it. `done` is called after the server accepts the change.

import { useSignal, type Signal } from '@preact/signals';
import { call } from '../../api/socket.ts';
import type { CustomRole, GetGroupResponse, GroupMember } from '@kith/sdk/types';
import { Select, Switch } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { enqueue, lastError } from '../../store/outbox.ts';
import { nameOf, person } from '../../store/state.ts';
import { serverNow } from '../../store/time.ts';
import { formatFutureTime, formatDuration, formatList, t } from '../../i18n/index.ts';
import { applicableRights, memberRights, type Right } from './rights.ts';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { usersMay } from '../../store/message-limits.ts';

interface Props {
  group: GetGroupResponse;
  member: GroupMember;
  done?: () => void;
}

export const rightNames = (rights: readonly string[]) =>
  formatList(
    rights.map((r) => strings.rights[r as Right] ?? r),
    'unit',
  );
export const roleSummary = ({ allows, denies }: CustomRole) =>
  [allows?.length && strings.allows(rightNames(allows)), denies?.length && strings.denies(rightNames(denies))]
    .filter(Boolean)
    .join(' · ') || strings.onlyName;

const opening =
  (What: (props: Props) => preact.JSX.Element) =>
  async (conversation_id: number, user_id: string, done?: () => void) => {
    try {
      const [group, { members }] = await Promise.all([
        call('Groups.Get', { conversation_id }),
        call('Groups.GetMembers', { conversation_id, user_ids: [user_id] }),
      ]);
      openSheet(() => <What group={group} member={members?.[0] ?? { user_id }} done={done} />);
    } catch (error) {
      lastError.value = (error as Error).message;
    }
  };

export const askRoles = opening(Roles);
export const askRestrict = opening(Restrict);
export const askBan = opening(Ban);

function Roles({ group, member: { user_id = '', title: was = '', roles = [], lapsed_roles = [] }, done }: Props) {
  const conversation_id = group.conversation_id!;
  const had = [...roles, ...lapsed_roles];
  const form = `member roles ${conversation_id} ${user_id}`;
  const has = useDraft(form, 'roles', had, true);
  const title = useDraft(form, 'title', was, true);
  const save = (e: Event) => {
    e.preventDefault();
    closeSheet();
    clearDraft(form);
    const [give, take] = [has.value.filter((id) => !had.includes(id)), had.filter((id) => !has.value.includes(id))];
    if (give.length || take.length)
      enqueue('Groups.AssignRoles', { conversation_id, user_id, give, take }).then(done, () => {});
    if (title.value !== was)
      enqueue('Groups.SetTitle', { conversation_id, user_id, title: title.value }).then(done, () => {});
  };
  return (
    <Sheet title={nameOf(person(user_id))}>
      <form id="roles" class="form scroll" onSubmit={save}>
        {usersMay('change_profiles') && (
          <label class="field">
            <input
              maxLength={16}
              placeholder={strings.title}
              aria-label={strings.title}
              dir="auto"
              value={title.value}
              onInput={(e) => {
                title.value = e.currentTarget.value;
              }}
            />
          </label>
        )}
        {group.roles ? (
          <ul class="rows">
            {group.roles.map(({ id = 0, ...role }) => (
              <Switch
                key={id}
                name={role.name!}
                hint={lapsed_roles.includes(id) ? strings.lapsed : roleSummary(role)}
                on={has.value.includes(id)}
                set={(on) => {
                  has.value = on ? [...has.value, id] : has.value.filter((r) => r !== id);
                }}
              />
            ))}
          </ul>
        ) : (
          <p class="small soft">{strings.noRoles}</p>
        )}
      </form>
      <footer class="form-actions">
        <button form="roles" class="button main">
          {t.save}
        </button>
      </footer>
    </Sheet>
  );
}

function Restrict({ group, member: { user_id = '', restriction }, done }: Props) {
  const rights = applicableRights(memberRights, group);
  const denies = useSignal<readonly string[]>(restriction?.denies ?? rights);
  const seconds = useSignal(restriction ? (restriction.until ? kept : 0) : hour);
  const send = (denied: readonly string[]) => () => {
    closeSheet();
    enqueue('Groups.Restrict', {
      conversation_id: group.conversation_id!,
      user_id,
      denies: denied as Right[],
      until: seconds.value === kept ? restriction?.until : expiryAfter(seconds.value),
    }).then(done, () => {});
  };
  const muted = rights.every((r) => denies.value.includes(r));
  return (
    <Sheet title={strings.restrictAsk(nameOf(person(user_id)))}>
      <div class="form scroll">
        <p class="small soft">{strings.restrictDescription}</p>
        <ul class="rows">
          <DurationPicker seconds={seconds} until={restriction?.until} />
          <Switch
            name={strings.mute}
            on={muted}
            set={(on) => {
              denies.value = on ? [...new Set([...denies.value, ...rights])] : [];
            }}
          />
        </ul>
        {!muted && (
          <>
            <h3>{strings.canStill}</h3>
            <ul class="rows">
              {rights.map((right) => (
                <Switch
                  key={right}
                  name={strings.rights[right]}
                  on={!denies.value.includes(right)}
                  set={(on) => {
                    denies.value = on ? denies.value.filter((r) => r !== right) : [...denies.value, right];
                  }}
                />
              ))}
            </ul>
          </>
        )}
      </div>
      <footer class="form-actions">
        {restriction && (
          <button class="button" onClick={send([])}>
            {strings.lift}
          </button>
        )}
        <button class="button bad" disabled={!denies.value.length} onClick={send(denies.value)}>
          {strings.restrict}
        </button>
      </footer>
    </Sheet>
  );
}

/** Ban is the sheet for banning a user. It also works for former members and users with a join request. */
function Ban({ group, member: { user_id = '' }, done }: Props) {
  const seconds = useSignal(0);
  const purge = useSignal(false);
  const ban = () => {
    closeSheet();
    enqueue('Groups.Remove', {
      conversation_id: group.conversation_id!,
      user_id,
      until: expiryAfter(seconds.value),
      delete_messages: purge.value,
    }).then(done, () => {});
  };
  return (
    <Sheet title={t.removeAsk(nameOf(person(user_id)))}>
      <div class="form scroll">
        <p class="soft">
          {group.type === 'TRIBE' ? strings.banDescription : t.removeDescription}{' '}
          {seconds.value ? strings.backAfter(formatDuration(seconds.value)) : strings.backIfAllowed}
        </p>
        <ul class="rows">
          <DurationPicker seconds={seconds} />
          {group.rights?.includes('DELETE_MESSAGES') && (
            <Switch
              name={strings.deleteAll}
              on={purge.value}
              set={(on) => {
                purge.value = on;
              }}
            />
          )}
        </ul>
      </div>
      <footer class="form-actions">
        <button class="button" onClick={closeSheet}>
          {t.cancel}
        </button>
        <button class="button bad" autofocus onClick={ban}>
          {t.remove}
        </button>
      </footer>
    </Sheet>
  );
}

const hour = 3600;
const kept = -1; // Duration value that means "keep the current expiry".
export const durations = [hour, 24 * hour, 7 * 24 * hour, 30 * 24 * hour];
export const expiryAfter = (seconds: number) => seconds && Math.round(serverNow()) + seconds * 1000;

function DurationPicker({ seconds, until }: { seconds: Signal<number>; until?: number }) {
  const among = [
    ...(until ? [[kept, strings.until(formatFutureTime(until))] as const] : []),
    ...durations.map((s) => [s, formatDuration(s)] as const),
    [0, strings.forEver] as const,
  ];
  return (
    <Select
      name={strings.howLong}
      now={seconds.value}
      among={among}
      set={(to) => {
        seconds.value = to;
      }}
    />
  );
}
