// A tribe's secondary tabs, such as members, chats and settings, and their actions.

import { useEffect } from 'preact/hooks';
import { call } from '../../api/socket.ts';
import type { TribeGroupCard } from '@kith/sdk/types';
import { openSoon } from '../../store/directs.ts';
import { muteItem } from '../../chats/dialogs/menu.ts';
import { Hide } from '../../chats/groups/modes.tsx';
import { GroupAvatar, PersonAvatar } from '../../ui/avatar.tsx';
import { report } from '../../slots/reports.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { openMenu } from '../../ui/menu.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { confirm, openSheet } from '../../ui/sheet.tsx';
import { MuteSettings } from '../../chats/groups/mute-settings.tsx';
import { navigate, toChat, toTribe } from '../../route.ts';
import { enqueue } from '../../store/outbox.ts';
import { dialog, me } from '../../store/state.ts';
import { formatShortTime, formatDateTime, t } from '../../i18n/index.ts';
import { TribeIntro, TribeRules } from './about.tsx';
import { promptText, copyLink, withoutToast, type MenuAnchor } from './actions.tsx';
import { activity } from '../../store/tribe-activity.ts';
import { highlightsItems } from '../../slots/catch-up.ts';
import { EmptyState } from './common.tsx';
import { authorOf } from './post.tsx';
import type { TribeInfo, Tab } from './tribe.tsx';
import { strings } from './strings.ts';
import { usePagedQuery } from '../../store/queries.ts';
import { usersMay } from '../../store/message-limits.ts';
import { hasRight } from '../../store/permissions.ts';

interface Props {
  tribe: TribeInfo;
  renew: () => Promise<void>;
}

export function TribeTab({ part, ...props }: Props & { part: Tab }) {
  const Shown = {
    about: About,
    members: Members,
    chats: Chats,
    records: Records,
    settings: Settings,
  }[part];
  const { conversation_id } = props.tribe;
  // Opening the Members tab marks its notice as seen, so the next join request triggers a new notification.
  const waits =
    part === 'members' &&
    activity.value.some((n) => n.unread && n.conversation_id === conversation_id && n.why === 'ASKED_TO_JOIN');
  useEffect(() => {
    if (waits) void activity.mutate('Notices.MarkSeen', { conversation_id }).catch(() => {});
  }, [waits]);
  return <Shown {...props} />;
}

const About = ({ tribe }: Props) => (
  <>
    <TribeIntro tribe={tribe} />
    {tribe.rules && (
      <>
        <h3>{strings.rules}</h3>
        <TribeRules rules={tribe.rules} />
      </>
    )}
  </>
);

function Members({ tribe: { conversation_id } }: Props) {
  const d = dialog(conversation_id);
  return d ? (
    <div class="about">
      <Lazy load={() => import('./members.tsx')} name="TribeMembers" props={{ dialog: d }} />
    </div>
  ) : null;
}

export const invite = ({ conversation_id, join_rule }: TribeInfo) =>
  void import('../../chats/groups/invite.tsx').then((m) =>
    openSheet(m.inviteSheet(conversation_id, [], join_rule === 'OPEN')),
  );

export const askToJoin = (
  { conversation_id, question }: Pick<TribeInfo, 'conversation_id' | 'question'>,
  renew: () => Promise<void>,
) =>
  promptText({
    draft: `join ${conversation_id}`,
    title: strings.askToJoin,
    description: question || strings.askToJoinDescription,
    field: question ? strings.yourAnswer : strings.fewWords,
    most: 500,
    action: t.send,
    optional: !question,
    done: (text) => enqueue('Groups.AskToJoin', { conversation_id, text }).then(renew),
  });

export function tribeMenu(at: MenuAnchor, back: HTMLElement, tribe: TribeInfo) {
  const d = dialog(tribe.conversation_id);
  openMenu(
    at,
    strings.thisTribe,
    [
      highlightsItems.first(tribe.conversation_id),
      { icon: 'hook', name: t.copyLink, act: () => copyLink(toTribe(tribe.conversation_id), tribe.on_web) },
      d && muteItem(d, at, back),
      tribe.role !== 'OWNER' && { icon: 'flag', name: strings.reportTribe, act: () => reportTribe(tribe) },
      tribe.role !== 'OWNER' &&
        usersMay('change_members') && { icon: 'out', name: strings.leave, bad: true, act: () => leave(tribe) },
    ],
    undefined,
    back,
  );
}

export const reportTribe = ({ conversation_id }: TribeInfo) => report({ conversation_id });

const leave = ({ conversation_id }: TribeInfo) =>
  confirm(strings.leaveAsk, strings.leaveDescription, strings.leave, () => {
    navigate(toTribe());
    void enqueue('Groups.Leave', { conversation_id });
  });

function Chats({ tribe, renew }: Props) {
  const { conversation_id, groups, rights } = tribe;
  const create = () =>
    promptText({
      draft: `chat in ${conversation_id}`,
      title: strings.newChat,
      description: strings.chatsSay,
      field: t.name,
      most: 100,
      action: t.create,
      done: (name) =>
        enqueue('Tribes.CreateGroup', { tribe_id: conversation_id, name }).then(
          (made) => void openSoon(Promise.resolve(made)),
        ),
    });
  const remove = (g: TribeGroupCard, dissolve: boolean) => () =>
    void enqueue('Tribes.RemoveGroup', { conversation_id, group_id: g.conversation_id, dissolve }).then(
      renew,
      withoutToast,
    );
  const menu = (e: Event, g: TribeGroupCard) =>
    openMenu(e, t.whatToDoWith(g.name!), [
      {
        icon: 'out',
        name: strings.detach,
        act: () => confirm(strings.detachAsk(g.name!), strings.detachDescription, strings.detach, remove(g, false)),
      },
      {
        icon: 'bin',
        name: t.dissolveGroup.name,
        bad: true,
        act: () => confirm(t.dissolveGroup.ask, t.dissolveDescription, t.dissolveGroup.name, remove(g, true)),
      },
    ]);
  const mayCreate = rights.includes('SEND') && usersMay('create_chats');
  if (!groups.length && !mayCreate) return <EmptyState icon="chats" title={t.noChats} description={strings.chatsSay} />;
  return (
    <>
      <p class="soft">{strings.chatsSay}</p>
      <ul class="card rows people">
        {mayCreate && (
          <li>
            <button class="wide" aria-haspopup="dialog" onClick={create}>
              <i class="avatar add">
                <Icon name="plus" />
              </i>
              {strings.newChat}
            </button>
          </li>
        )}
        {groups.map((g) => {
          const id = g.conversation_id!;
          return (
            <li key={id}>
              <a href={toChat(id)}>
                <GroupAvatar group={g} size={36} />
                <span class="grow truncate">
                  <b dir="auto">{g.name}</b>
                  <br />
                  <span class="small soft">{t.members(g.members ?? 0)}</span>
                </span>
              </a>
              {!dialog(id) && g.join_rule === 'OPEN' && usersMay('change_members') && (
                <button
                  class="button little"
                  onClick={() => void openSoon(enqueue('Groups.Join', { conversation_id: id }).then(() => g))}
                >
                  {t.join}
                  <span class="sr"> {g.name}</span>
                </button>
              )}
              {rights.includes('DELETE_MESSAGES') && usersMay('change_members') && (
                <button
                  class="icon"
                  aria-label={t.whatToDoWith(g.name!)}
                  aria-haspopup="menu"
                  onClick={(e) => menu(e, g)}
                >
                  <Icon name="more" />
                </button>
              )}
            </li>
          );
        })}
      </ul>
    </>
  );
}

function Records({ tribe: { conversation_id }, only: user_id }: Pick<Props, 'tribe'> & { only?: string }) {
  const { items, end } = usePagedQuery(
    async (cursor) => {
      const { records = [], cursor: next } = await call('Tribes.MembershipLog', { conversation_id, user_id, cursor });
      return { items: records, cursor: next };
    },
    (page) => page.items,
    undefined,
    (item) => item,
    { showsRefusal: true },
  );
  return (
    <>
      {Boolean(items.value?.length) && (
        <ul class="card rows people lines">
          {items.value!.map((r, i) => (
            <li key={i}>
              <PersonAvatar id={r.user_id ?? ''} size={36} />
              <span class="grow">
                <b class="truncate" dir="auto">
                  {authorOf({ by: r.user_id })}
                </b>
                <span class="small soft truncate">
                  {strings.records[r.what ?? 'JOINED']}
                  {r.by && ` · ${authorOf(r)}`}
                </span>
              </span>
              <time class="small faint" title={formatDateTime(r.at!)}>
                {formatShortTime(r.at!)}
              </time>
            </li>
          ))}
        </ul>
      )}
      <div class="scroll-sentinel" ref={end} />
    </>
  );
}

function Settings({ tribe }: Props) {
  const { conversation_id, rights, role, ends_at } = tribe;
  const d = dialog(conversation_id);
  return (
    <>
      <Rows>
        {hasRight(rights, 'CHANGE_INFO') && (
          <li>
            <button
              class="wide"
              aria-haspopup="dialog"
              onClick={() => void import('./form.tsx').then((m) => m.editTribe(tribe))}
            >
              <RowLabel name={strings.editTribe} hint={strings.editTribeDescription} />
              <span class="value">
                <Icon name="next" small />
              </span>
            </button>
          </li>
        )}
        {d && <MuteSettings dialog={d} />}
        {d && <Hide dialog={d} name={strings.hideTribe} />}
      </Rows>
      <h3>{strings.yourMembership}</h3>
      <Records tribe={tribe} only={me.value} />
      {usersMay('change_members') && (
        <Rows>
          {role === 'OWNER' ? (
            <li>
              <RowLabel name={strings.leave} hint={t.ownerStays} />
            </li>
          ) : (
            <li>
              <button class="bad" onClick={() => leave(tribe)}>
                <Icon name="out" />
                {strings.leave}
              </button>
            </li>
          )}
          {role === 'OWNER' && !ends_at && (
            <li>
              <button
                class="bad"
                onClick={() =>
                  confirm(
                    strings.dissolveAsk,
                    strings.dissolveDescription,
                    strings.dissolve,
                    () => void enqueue('Tribes.Dissolve', { conversation_id }),
                  )
                }
              >
                <Icon name="bin" />
                {strings.dissolve}
              </button>
            </li>
          )}
        </Rows>
      )}
    </>
  );
}
