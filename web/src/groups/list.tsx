// The members of a group, or the subscribers of a channel, as far as the person may see them.

import { useEffect } from 'preact/hooks';
import { call } from '../api/link.ts';
import type { Event, GroupMember, Role } from '../api/types.gen.ts';
import { oneStop } from '../look/arrows.ts';
import { PersonFace } from '../look/face.tsx';
import { Icon } from '../look/icons.tsx';
import { openMenu } from '../look/menu.tsx';
import { confirm, openSheet } from '../look/sheet.tsx';
import { Wait } from '../look/wait.tsx';
import { isAdmin, may } from '../messages/actions.tsx';
import { openPerson } from '../profiles/open.tsx';
import { follow, whetherThere } from '../profiles/presence.ts';
import { rank, type Dialog } from '../store/dialog.ts';
import { post } from '../store/outbox.ts';
import { me, nameOf, person } from '../store/state.ts';
import { hear } from '../store/sync.ts';
import { t } from '../text/all.ts';
import { inviteTo } from './invite.tsx';
import { after, joined, ranked, rankOf } from './members.ts';
import { usePages } from './paged.ts';

const page = 50;

/** In a group of more, nobody is told who is there. */
const acquainted = 500;

export function Members({ dialog: d, open }: { dialog: Dialog; open: boolean }) {
  const conversation_id = d.conversation_id!;
  const channel = d.info?.type === 'CHANNEL';
  const { items, end, whole } = usePages<GroupMember>(async (cursor) => {
    const [staff, { members = [], cursor: next }] = await Promise.all([
      cursor ? [] : call('Groups.Members', { conversation_id, admins: true }).then((r) => r.members ?? []),
      call('Groups.Members', { conversation_id, cursor, limit: page }),
    ]);
    if (!channel && (d.info?.members ?? 0) <= acquainted) follow(conversation_id, members.map((m) => m.user_id!).filter((id) => id !== me.value));
    return { items: joined(staff, members), cursor: next };
  }, joined);
  const happens = (event: Event) => { if (items.value) items.value = after(items.value, event); };
  useEffect(() => hear((event) => { if (event.type !== 'Connected' && event.conversation === conversation_id) happens(event); }), [conversation_id]);
  const people = ranked(items.value ?? []);
  return (
    <>
      <ul class="card rows people" {...oneStop}>
        {may(d, 'invite') && <li><button class="wide" data-item tabIndex={-1} onClick={() => openSheet(inviteTo(conversation_id, channel ? [] : people.map((m) => m.user_id!), open))}><i class="face add"><Icon name="plus" /></i>{t.invitePeople}</button></li>}
        {!items.value && <Wait />}
        {people.map((m) => <One key={m.user_id} dialog={d} member={m} happens={happens} />)}
      </ul>
      {isAdmin(d) && channel && whole && people.length < (d.info?.members ?? 0) && <p class="small soft below">{t.notAllListed}</p>}
      <div ref={end} />
    </>
  );
}

interface Shown { dialog: Dialog; member: GroupMember; happens: (event: Event) => void }

function One({ dialog: d, member: m, happens }: Shown) {
  const id = m.user_id!;
  const p = person(id);
  const mine = rank[d.info?.role ?? 'MEMBER'];
  const above = id !== me.value && mine >= rank.ADMIN && mine > rankOf(m);
  const menu = (e: globalThis.Event) => memberMenu(e, d, m, happens);
  return (
    <li onContextMenu={above ? menu : undefined}>
      <button class="wide" data-item tabIndex={-1} onClick={() => void openPerson(id)}>
        <PersonFace id={id} size={36} presence />
        <span class="grow cut"><b dir="auto">{nameOf(p)}</b><br /><span class="small soft">{id === me.value ? t.online : whetherThere(p.presence)}</span></span>
        {rankOf(m) > rank.MEMBER && <span class="small soft">{m.role === 'OWNER' ? t.owner : t.admin}</span>}
      </button>
      {above && <button class="icon" tabIndex={-1} aria-label={t.whatToDoWith(nameOf(p))} aria-haspopup="menu" onClick={menu}><Icon name="more" /></button>}
    </li>
  );
}

/** memberMenu has what the person may do with somebody below them. Roles are the owner's to give. */
function memberMenu(event: globalThis.Event, d: Dialog, m: GroupMember, happens: (event: Event) => void) {
  const conversation_id = d.conversation_id!;
  const user_id = m.user_id!;
  const name = nameOf(person(user_id));
  const owner = d.info?.role === 'OWNER';
  const appoint = (role: Role) => {
    happens({ type: 'RoleChanged', body: { user_id, role } } as Event);
    post('Groups.SetRole', { conversation_id, user_id, role }).catch(() => happens({ type: 'RoleChanged', body: { user_id, role: m.role } } as Event));
  };
  openMenu(event, t.whatToDoWith(name), [
    owner && (m.role === 'ADMIN' ? { icon: 'down', name: t.noAdmin, act: () => appoint('MEMBER') } : { icon: 'key', name: t.makeAdmin, act: () => appoint('ADMIN') }),
    owner && { icon: 'flag', name: t.makeOwner, act: () => confirm(t.makeOwnerAsk(name), t.makeOwnerSays, t.makeOwner, () => appoint('OWNER')) },
    { icon: 'out', name: t.remove, bad: true, act: () => askRemove(conversation_id, user_id, happens) },
  ]);
}

/** askRemove also works for somebody who has left, and keeps them out. A list of members shows at once what happens. */
export function askRemove(conversation_id: number, user_id: string, happens?: (event: Event) => void) {
  confirm(t.removeAsk(nameOf(person(user_id))), t.removeSays, t.remove, () => {
    happens?.({ type: 'MemberRemoved', body: { user_id } } as Event);
    post('Groups.Remove', { conversation_id, user_id }).catch(() => happens?.({ type: 'MemberJoined', body: { user_id } } as Event));
  });
}
