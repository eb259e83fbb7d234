// Lists the group members or channel subscribers visible to the user.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import { throttled } from '../../api/throttle.ts';
import type { Event, GetGroupResponse, GroupMember, Role } from '@kith/sdk/types';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { report } from '../../slots/reports.ts';
import { Icon } from '../../ui/icons.tsx';
import { openMenu, type MenuItem } from '../../ui/menu.tsx';
import { confirm, openSheet } from '../../ui/sheet.tsx';
import { Skeleton } from '../../ui/skeleton.tsx';
import { hasRight, isAdmin, may } from '../../store/permissions.ts';
import { subscribePresence, presenceLabel } from '../../store/presence.ts';
import { isAssistant, isBot, type Dialog } from '../../store/dialog.ts';
import { enqueue } from '../../store/outbox.ts';
import { me, replacePeople, nameOf, person } from '../../store/state.ts';
import { onEvent } from '../../store/sync.ts';
import { t } from '../../i18n/index.ts';
import { debounceMs } from '../../i18n/search.ts';
import { inviteSheet } from './invite.tsx';
import { applyEvent, changedMembers, mergeMembers, sortByRank } from './members.ts';
import { useInvalidations, usePagedQuery } from '../../store/queries.ts';
import { addMemberRows, adminConfirmations } from '../../slots/details.ts';
import { openPerson } from '../../slots/people.ts';
import { outranks, rolesOf, type Right } from './rights.ts';
import { strings } from './strings.ts';
import { VirtualRows, type RowProps } from '../../ui/virtual-rows.tsx';
import { usersMay } from '../../store/message-limits.ts';

const page = 50;

/** Maximum number of users in one Groups.GetMembers request. */
const maxLookup = 10;

/** Maximum group size for showing members' presence. */
const acquainted = 500;

/** Minimum member count for showing the search field. */
const many = 10;

interface Props {
  dialog: Dialog;
  group: GetGroupResponse | undefined;
}

export function Members({ dialog: d, group }: Props) {
  const [typed, words] = [useSignal(''), useSignal('')];
  useEffect(() => {
    const timer = setTimeout(() => {
      words.value = typed.value.trim();
    }, debounceMs);
    return () => clearTimeout(timer);
  }, [typed.value]);
  const invalidations = useInvalidations(d.conversation_id!);
  const searchable = typed.value || ((d.info?.members ?? 0) >= many && (d.info?.type !== 'CHANNEL' || isAdmin(d)));
  // Reserve height while searching, so that short results do not shrink the page and move the search
  // field.
  return (
    <div style={typed.value ? { minHeight: '100dvh' } : undefined}>
      {searchable && (
        <label class="field above">
          <Icon name="search" small />
          <input
            type="search"
            maxLength={64}
            placeholder={t.findMember}
            aria-label={t.findMember}
            value={typed.value}
            onInput={(e) => {
              typed.value = e.currentTarget.value;
            }}
          />
        </label>
      )}
      <MemberList key={`${invalidations} ${words.value}`} dialog={d} group={group} words={words.value} />
    </div>
  );
}

/** named returns a page of members whose names match `words`. */
async function named(conversation_id: number, words: string, from: string) {
  const { people = [], cursor } = await call('Search.Members', { conversation_id, words, cursor: from });
  const user_ids = people.map((p) => p.user_id!);
  const parts = Array.from({ length: Math.ceil(user_ids.length / maxLookup) }, (_, i) =>
    user_ids.slice(i * maxLookup, (i + 1) * maxLookup),
  );
  const replies = await Promise.all(
    parts.map((some) => call('Groups.GetMembers', { conversation_id, user_ids: some })),
  );
  replacePeople(people);
  return { items: replies.flatMap((r) => r.members ?? []), cursor };
}

function MemberList({ dialog: d, group, words }: Props & { words: string }) {
  const conversation_id = d.conversation_id!;
  const channel = d.info?.type === 'CHANNEL';
  const { items, end, whole } = usePagedQuery(
    async (cursor) => {
      if (words) return named(conversation_id, words, cursor);
      const [staff, { members = [], cursor: next }] = await Promise.all([
        cursor ? [] : call('Groups.Members', { conversation_id, admins: true }).then((r) => r.members ?? []),
        call('Groups.Members', { conversation_id, cursor, limit: page }),
      ]);
      if (!channel && (d.info?.members ?? 0) <= acquainted)
        subscribePresence(
          conversation_id,
          members.map((m) => m.user_id!).filter((id) => id !== me.value),
        );
      return { items: mergeMembers(staff, members), cursor: next };
    },
    (page) => page.items,
    undefined,
    (member) => member.user_id,
    { showsRefusal: true },
  );
  const happens = (event: Event) => {
    const existing = items.value;
    if (existing)
      items.value = applyEvent(existing, event).filter(
        (m) => !words || existing.some((old) => old.user_id === m.user_id),
      ); // Don't add new members to search results.
  };
  useEffect(
    () =>
      onEvent((event) => {
        if (event.type === 'Connected' || event.conversation !== conversation_id) return;
        happens(event);
        // Events do not say whether a bot has access to messages.
        for (const id of changedMembers(event).filter(isBot)) throttled(() => renew(id), id);
      }),
    [conversation_id],
  );
  const renew = (id: string) =>
    void call('Groups.GetMembers', { conversation_id, user_ids: [id] }).then(
      ({ members = [] }) => {
        items.value = items.value?.flatMap((m) => (m.user_id === id ? members : m));
      },
      () => {},
    );
  const people = sortByRank(items.value ?? []);
  const mayAdd = d.info?.type === 'GROUP' && may(d, 'invite') && items.value && !words;
  return (
    <>
      <ul class="card rows people" {...rovingTabIndex}>
        {may(d, 'invite') && !words && (
          <li>
            <button
              class="wide"
              data-item
              tabIndex={-1}
              onClick={() =>
                openSheet(
                  inviteSheet(
                    conversation_id,
                    channel ? [] : people.map((m) => m.user_id!),
                    group?.join_rule === 'OPEN',
                  ),
                )
              }
            >
              <i class="avatar add">
                <Icon name="plus" />
              </i>
              {t.invitePeople}
            </button>
          </li>
        )}
        {mayAdd && addMemberRows.render(conversation_id, people)}
        {!people.length && !whole && (words && !connected.value ? <li class="soft">{t.offline}</li> : <Skeleton />)}
        {words && whole && !people.length && (
          <li class="soft">
            <span role="status">{t.nothingFound}</span>
          </li>
        )}
        <VirtualRows items={people} keyOf={(m) => m.user_id!}>
          {(m, row) => (
            <MemberRow
              row={row}
              group={group}
              member={m.user_id === me.value ? (group?.me ?? m) : m}
              happens={happens}
              renew={() => renew(m.user_id!)}
            />
          )}
        </VirtualRows>
      </ul>
      {isAdmin(d) && channel && !words && whole && people.length < (d.info?.members ?? 0) && (
        <p class="small soft below">{t.notAllListed}</p>
      )}
      <div ref={end} />
    </>
  );
}

interface MemberRowProps {
  row: RowProps;
  group: GetGroupResponse | undefined;
  member: GroupMember;
  happens: (event: Event) => void;
  renew: () => void;
}

function MemberRow(shown: MemberRowProps) {
  const { group, member: m } = shown;
  const id = m.user_id!;
  const p = person(id);
  const items = [...itemsFor(shown), ...resigning(shown), ...reporting(shown)];
  const menu = (e: globalThis.Event) => openMenu(e, t.whatToDoWith(nameOf(p)), items);
  const title = m.title || (m.role === 'OWNER' ? t.owner : m.role === 'ADMIN' && t.admin);
  const roles = rolesOf(group, m);
  return (
    <li {...shown.row} onContextMenu={items.length ? menu : undefined}>
      <button class="wide" data-item tabIndex={-1} onClick={() => void openPerson(id)}>
        <PersonAvatar id={id} size={36} presence />
        <span class="grow truncate">
          <b dir="auto">{nameOf(p)}</b>
          <br />
          <span class="small soft">{statusOf(m)}</span>
        </span>
        <span class="labels">
          {m.restriction && <span class="chip warn">{strings.restricted}</span>}
          {roles[0] && (
            <span class="chip" dir="auto" title={roles.map((r) => r.name).join(', ')}>
              {roles[0].name}
              {roles.length > 1 && ` +${roles.length - 1}`}
            </span>
          )}
          {title && (
            <span class="small soft" dir="auto">
              {title}
            </span>
          )}
        </span>
      </button>
      {items.length > 0 && (
        <button class="icon" tabIndex={-1} aria-label={t.whatToDoWith(nameOf(p))} aria-haspopup="menu" onClick={menu}>
          <Icon name="more" />
        </button>
      )}
    </li>
  );
}

/** statusOf returns the line below a member's name. */
function statusOf({ user_id = '', reads_messages }: GroupMember): string {
  if (isBot(user_id)) return reads_messages ? strings.botHasAccess : strings.botHasNoAccess;
  if (isAssistant(user_id)) return t.marks.ASSISTANT;
  return user_id === me.value ? t.online : presenceLabel(person(user_id));
}

/** reporting returns the menu item that reports a member to their tribe's moderators. */
const reporting = ({ group, member: { user_id } }: MemberRowProps): MenuItem[] =>
  group?.type === 'TRIBE' && user_id !== me.value
    ? [
        {
          icon: 'flag',
          name: t.report,
          act: () => report({ conversation_id: group.conversation_id!, user_id }, { inTribe: true }),
        },
      ]
    : [];

/**
 * resigning returns the menu item that removes the user's own roles and admin rank, which can be assigned
 * without their consent.
 */
function resigning({ group, member: { user_id = '', role, roles = [] }, renew }: MemberRowProps): MenuItem[] {
  if (!usersMay('change_members')) return [];
  if (!group || user_id !== me.value || role === 'OWNER' || (role !== 'ADMIN' && !roles.length)) return [];
  const conversation_id = group.conversation_id!;
  const act = async () => {
    if (roles.length) await enqueue('Groups.AssignRoles', { conversation_id, user_id, take: roles });
    if (role === 'ADMIN') await enqueue('Groups.SetRole', { conversation_id, user_id, role: 'MEMBER' });
  };
  return [
    {
      icon: 'down',
      name: strings.resign,
      act: () =>
        confirm(strings.resign, strings.resignDescription, strings.resign, () => void act().then(renew, renew)),
    },
  ];
}

/** itemsFor returns the moderation actions for a lower-ranked member. Only the owner can change ranks. */
function itemsFor({ group, member: m, happens, renew }: MemberRowProps): MenuItem[] {
  if (!group || !outranks(group, m)) return [];
  const conversation_id = group.conversation_id!;
  const user_id = m.user_id!;
  const name = nameOf(person(user_id));
  const human = !isAssistant(user_id);
  const owner = human && group.role === 'OWNER' && usersMay('change_members');
  const can = (right: Right) => hasRight(group.rights, right);
  const sheet = (which: 'askRoles' | 'askRestrict' | 'askBan') => async () =>
    (await import('./moderation.tsx'))[which](conversation_id, user_id, renew);
  const appoint = (role: Role) => {
    happens({ type: 'RoleChanged', body: { user_id, role } } as Event);
    enqueue('Groups.SetRole', { conversation_id, user_id, role }).catch(renew);
  };
  const makeAdmin = () => adminConfirmations.first(user_id, () => appoint('ADMIN')) ?? appoint('ADMIN');
  const all: (MenuItem | false)[] = [
    owner &&
      (m.role === 'ADMIN'
        ? { icon: 'down', name: t.noAdmin, act: () => appoint('MEMBER') }
        : { icon: 'key', name: t.makeAdmin, act: makeAdmin }),
    owner &&
      !isBot(user_id) && {
        icon: 'flag',
        name: t.makeOwner,
        act: () => confirm(t.makeOwnerAsk(name), t.makeOwnerDescription, t.makeOwner, () => appoint('OWNER')),
      },
    human && can('MANAGE_ROLES') && { icon: 'star', name: strings.rolesAndTitle, act: sheet('askRoles') },
    human && can('RESTRICT') && { icon: 'quiet', name: strings.restrict, act: sheet('askRestrict') },
    can('BAN') && { icon: 'out', name: t.remove, bad: true, act: sheet('askBan') },
  ];
  return all.filter((item) => item !== false);
}
