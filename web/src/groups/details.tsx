// The chat details screen, with settings and members on the left and the profile card on the right.

import { useEffect, useRef } from 'preact/hooks';
import { titleOf } from '../dialogs/list.tsx';
import { isSecret } from '../encryption/state.ts';
import { isEncrypted } from '../store/encrypted.ts';
import { Icon } from '../ui/icons.tsx';
import { Lazy } from '../ui/lazy.tsx';
import { Select, Rows } from '../ui/rows.tsx';
import { openSheet } from '../ui/sheet.tsx';
import { isAdmin, may } from '../messages/actions.tsx';
import { useAutoDelete } from '../messages/autodelete.ts';
import { nearbyEnabled } from '../nearby/state.ts';
import { ProfileHeader as Somebody } from '../profiles/person.tsx';
import { usePresence } from '../profiles/presence.ts';
import { FollowerSettings } from '../people/followers.tsx';
import { PersonActions } from '../people/actions.tsx';
import { PublicLink } from '../public/settings.tsx';
import { MuteSettings } from '../push/mute.tsx';
import { toChat } from '../route.ts';
import { moderates, isSaved, type Dialog } from '../store/dialog.ts';
import { enqueue } from '../store/outbox.ts';
import { me, person } from '../store/state.ts';
import { trackConversation } from '../store/sync.ts';
import { formatDuration, t } from '../i18n/all.ts';
import { CommonGroups } from './common-groups.tsx';
import { editGroupSheet } from './edit.tsx';
import { useGroup } from './group.ts';
import { InviteButtons } from './invite-buttons.tsx';
import { Leave } from './leave.tsx';
import { Link } from './link.tsx';
import { Modes } from './modes.tsx';
import { GroupHeader } from './header.tsx';
import { useOnlineCount } from './presence.ts';

export function Details({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  const back = useRef<HTMLAnchorElement>(null);
  useEffect(() => back.current!.focus(), [conversation]); // The previously focused element was unmounted.
  useEffect(() => trackConversation(conversation), [conversation, d.info?.large]); // Large conversations send events only to subscribed clients.
  return (
    <section class="talk" aria-label={t.about(titleOf(d))}>
      <header class="bar">
        <a class="icon" ref={back} href={toChat(conversation)} aria-label={t.back}>
          <Icon name="back" />
        </a>
        <h1 class="who cut grow" dir="auto">
          {titleOf(d)}
        </h1>
      </header>
      <div class="scroll">
        <div class="page about" key={conversation}>
          {d.peer ? (
            <Person dialog={d} peer={d.peer} />
          ) : isSaved(d) ? (
            <Saved dialog={d} />
          ) : d.info?.page_of ? (
            <Page dialog={d} of={d.info.page_of} />
          ) : (
            <Group dialog={d} />
          )}
        </div>
      </div>
    </section>
  );
}

function Person({ dialog: d, peer }: { dialog: Dialog; peer: string }) {
  usePresence([peer], d.conversation_id);
  return (
    <>
      <aside class="seen">
        <div class="card">
          <Somebody person={person(peer)} />
        </div>
      </aside>
      <div class="sheet">
        <Rows>
          <Encryption dialog={d} />
          <Files dialog={d} />
          {isSecret(d.conversation_id) ? (
            <Lazy load={encryptionRows} what="SecretChatRows" props={{ dialog: d }} quiet />
          ) : (
            <>
              <MuteSettings dialog={d} />
              <AutoDelete dialog={d} />
              <Modes dialog={d} />
              {!person(peer).gone && <PersonActions id={peer} />}
            </>
          )}
        </Rows>
        <CommonGroups user={peer} />
      </div>
    </>
  );
}

function Saved({ dialog: d }: { dialog: Dialog }) {
  return (
    <>
      <aside class="seen">
        <div class="card">
          <GroupHeader dialog={d} />
        </div>
      </aside>
      <div class="sheet">
        <Rows>
          <Files dialog={d} />
        </Rows>
      </div>
    </>
  );
}

function Page({ dialog: d, of }: { dialog: Dialog; of: string }) {
  usePresence([of], undefined);
  return (
    <>
      <aside class="seen">
        <div class="card">
          <Somebody person={person(of)} />
        </div>
      </aside>
      <div class="sheet">
        <Rows>
          <Files dialog={d} />
          <MuteSettings dialog={d} />
          <AutoDelete dialog={d} />
          <Modes dialog={d} />
          {of === me.value ? <FollowerSettings /> : <PersonActions id={of} />}
        </Rows>
      </div>
    </>
  );
}

function Group({ dialog: d }: { dialog: Dialog }) {
  const conversation = d.conversation_id!;
  const group = useGroup(conversation);
  const joinable = group.value?.join_rule === 'OPEN';
  const encrypted = isEncrypted(conversation);
  useOnlineCount(d);
  return (
    <>
      <aside class="seen">
        <div class="card">
          <GroupHeader dialog={d} says={group.value?.announcement}>
            {may(d, 'change_info') && group.value && (
              <button class="button" onClick={() => openSheet(editGroupSheet(group.value!))}>
                <Icon name="write" small />
                {t.edit}
              </button>
            )}
            <InviteButtons dialog={d} />
          </GroupHeader>
        </div>
      </aside>
      <div class="sheet">
        <Rows>
          <Encryption dialog={d} />
          <Files dialog={d} />
          <MuteSettings dialog={d} />
          <AutoDelete dialog={d} />
          <Modes dialog={d} />
          {group.value && !encrypted && <PublicLink group={group.value} />}
          {!group.value?.username && (joinable || group.value?.join_rule === 'BY_REQUEST') && (
            <Link conversation={conversation} />
          )}
          {group.value && !encrypted && (joinable || (isAdmin(d) && nearbyEnabled.value)) && (
            <Lazy
              load={() => import('../nearby/group-place.tsx')}
              what="GroupPlace"
              props={{ conversation, admin: isAdmin(d), joinable }}
              quiet
            />
          )}
          <Leave dialog={d} />
        </Rows>
        <Lazy load={() => import('./member-tabs.tsx')} what="MemberTabs" props={{ dialog: d, group }} />
      </div>
    </>
  );
}

const encryptionRows = () => import('../encryption/details.tsx');

const Encryption = ({ dialog }: { dialog: Dialog }) =>
  isEncrypted(dialog.conversation_id) && <Lazy load={encryptionRows} what="EncryptionNote" props={{ dialog }} quiet />;

/**
 * Files links to the chat's shared files. It is hidden for pending message requests, so that a stranger's
 * files are not loaded.
 */
const Files = ({ dialog: d }: { dialog: Dialog }) =>
  d.side === 'ASKED' ? null : (
    <li>
      <a href={toChat(d.conversation_id!, 'files')}>
        <span class="grow">{t.files}</span>
        <span class="value">
          <Icon name="next" small />
        </span>
      </a>
    </li>
  );

const day = 86_400;
const periods = [0, day, 7 * day, 30 * day, 365 * day];

/**
 * AutoDelete is the disappearing messages setting. Either user can change it in a direct chat; other chats
 * require the CHANGE_SETTINGS right.
 */
function AutoDelete({ dialog: d }: { dialog: Dialog }) {
  const conversation_id = d.conversation_id!;
  const kept = useAutoDelete(conversation_id);
  const now = kept.value;
  if (now === undefined) return null;
  const set = (seconds: number) => {
    kept.value = seconds;
    enqueue('Timers.SetAutoDelete', { conversation_id, seconds }).catch(() => {
      kept.value = now;
    });
  };
  const among = [...new Set([...periods, now])].map(
    (s) => [s, s ? t.afterTime(formatDuration(s)) : t.neverDeleted] as const,
  );
  return (
    <Select
      name={t.autoDelete}
      hint={t.autoDeleteSays}
      now={now}
      among={among}
      set={d.peer || moderates(d, 'CHANGE_SETTINGS') ? set : undefined}
    />
  );
}
