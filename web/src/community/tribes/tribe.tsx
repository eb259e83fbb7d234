// A tribe's screen for members and visitors: the header, join button and tabs.

import { useEffect, useRef } from 'preact/hooks';
import { call, connected } from '../../api/socket.ts';
import type { GetTribeResponse, RightKind, TribeGroupCard } from '@kith/sdk/types';
import { Fragment, type VNode } from 'preact';
import { useUpcoming } from '../../store/upcoming-meetups.ts';
import { invitations } from '../../store/invitations.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { menuPosition } from '../../ui/menu.tsx';
import { useScrollMemory } from '../../ui/remembered.ts';
import { MessageText } from '../../components/text/message-text.tsx';
import { toChat, toTribe } from '../../route.ts';
import { searchIn } from '../../store/search.ts';
import { enqueue } from '../../store/outbox.ts';
import { dialog, nameOf, person, tribes } from '../../store/state.ts';
import { watchConversation, scheduleSync } from '../../store/sync.ts';
import { formatFutureTime, formatNumber, t } from '../../i18n/index.ts';
import { TribeIntro, TribeRules } from './about.tsx';
import { affectsVisibility, useQuery } from '../../store/queries.ts';
import { recordVisit } from './state.ts';
import { keepFocus, EmptyState, TribeAvatar } from './common.tsx';
import { cardOf, Home, Unread } from './tribes.tsx';
import { Layers, Wall } from './wall.tsx';
import { strings } from './strings.ts';
import { tribeSidebars, tribeTabs, wallHeaders, type SectionLink } from './slots.ts';
import { usersMay } from '../../store/message-limits.ts';
import { hasRight } from '../../store/permissions.ts';

/** TribeInfo combines a tribe's details with its groups and its pending report and join request counts. */
export interface TribeInfo extends GetTribeResponse {
  conversation_id: number;
  rights: RightKind[];
  groups: TribeGroupCard[];
  reports?: number;
  requests?: number;
  requested?: boolean;
  declinedUntil?: number;
}

async function ask(conversation_id: number): Promise<TribeInfo> {
  const where = { conversation_id };
  const tribe = await call('Tribes.Get', where);
  const { role, rights = [] } = tribe;
  const [group, under, cases] = await Promise.all([
    call('Groups.Get', where).catch(() => undefined), // Fails for non-members who aren't allowed to join.
    role && call('Tribes.Groups', where).catch(() => undefined),
    rights.includes('DELETE_MESSAGES')
      ? call('Cases.List', { tribe_id: conversation_id }).catch(() => undefined)
      : undefined,
  ]);
  return {
    ...tribe,
    conversation_id,
    rights,
    groups: under?.groups ?? [],
    reports: cases?.cases?.length,
    requests: group?.requests,
    requested: group?.requested,
    declinedUntil: group?.declined_until,
  };
}

const changes = ['TribeGroupsChanged', 'ReportsChanged', 'JoinRequestsChanged'];
const manage = () => import('./manage.tsx');

export function Tribe({ conversation, part, tag }: { conversation: number; part: string; tag?: string }) {
  const [{ value: tribe }, renew] = useQuery(
    () => ask(conversation),
    (event) =>
      affectsVisibility(event, conversation) ||
      (event.conversation === conversation && changes.includes(event.type)) ||
      ['JoinRequestEnded', 'InvitationReceived', 'InvitationEnded'].includes(event.type),
  );
  const planned = useUpcoming(conversation);
  const d = dialog(conversation);
  const seq = Number(part) || undefined;
  const beneath = useRef({ part: '', tag }); // The tab that stays mounted underneath an open post.
  if (!seq) beneath.current = { part, tag };
  const scroll = useScrollMemory(`tribe ${conversation} ${beneath.current.part} ${beneath.current.tag}`);
  useEffect(() => (d?.info?.large ? watchConversation(conversation) : undefined), [d?.info?.large]);
  useEffect(() => {
    if (tribe && !seq) recordVisit(conversation);
  }, [Boolean(tribe)]);
  useEffect(() => {
    if (tribe && !seq) keepFocus('.tribe-header h1');
  }, [Boolean(tribe), tribe?.role, tribe?.requested, seq]);
  useEffect(() => () => keepFocus(`.frame.tribes main [href="${toTribe(conversation)}"]`), []);
  if (!tribe) return <TribeUnavailable conversation={conversation} seq={seq} refused={tribe === null} />;
  const tab = partsOf(tribe).find(({ name }) => name === beneath.current.part);
  const at = tab && tab.name !== 'reports' ? tab.name : ''; // The queue has its own route and screen.
  const top = (
    <>
      <Header tribe={tribe} renew={renew} />
      <Tabs tribe={tribe} at={at} />
    </>
  );
  const hashtag = beneath.current.part === 'tag' ? beneath.current.tag : undefined;
  const up = at ? toTribe(conversation, at) : hashtag && toTribe(conversation, 'tag', hashtag);
  return (
    <>
      <section class="side" aria-label={strings.thisTribe}>
        <div class="scroll">
          {top}
          <RelatedLinks tribe={tribe} />
        </div>
      </section>
      <section class="main-pane opened" aria-label={tribe.name}>
        <Layers conversation={conversation} seq={seq} rights={tribe.rights} up={up}>
          <div class="scroll" key={`${at} ${hashtag}`} ref={scroll}>
            <div class="narrow">{top}</div>
            <div class="wall">
              <div class="stack">
                <StatusNotice tribe={tribe} />
                {at ? (
                  <>
                    <header class="heading section-heading">
                      <h2>{tab!.title}</h2>
                    </header>
                    <Fragment key={at}>
                      {tab!.view ?? <Lazy load={manage} name="TribeTab" props={{ tribe, part: at as Tab, renew }} />}
                    </Fragment>
                  </>
                ) : (
                  <>
                    {tribe.announcement && !hashtag && (
                      <p class="notice">
                        <Icon name="megaphone" />
                        <span class="grow">
                          <MessageText said={{ text: tribe.announcement }} />
                        </span>
                      </p>
                    )}
                    {!tribe.role && !hashtag && (
                      <div class="unless-aside">
                        <TribeIntro tribe={tribe} />
                      </div>
                    )}
                    {!hashtag && wallHeaders.render(planned)}
                    <Wall
                      conversation={conversation}
                      rights={tribe.rights}
                      tag={hashtag}
                      opened={seq}
                      banned={tribe.banned}
                    />
                  </>
                )}
              </div>
              {!at && (
                <div class="aside">
                  {tribeSidebars.render(conversation, planned)}
                  <TribeIntro tribe={tribe} />
                  {tribe.rules && (
                    <div>
                      <h2>{strings.rules}</h2>
                      <TribeRules rules={tribe.rules} most={5} further={toTribe(conversation, 'about')} />
                    </div>
                  )}
                </div>
              )}
            </div>
          </div>
        </Layers>
      </section>
    </>
  );
}

/**
 * TribeUnavailable is shown while a tribe is loading or if the user can't access it. A post URL still
 * opens the post, because the conversation may be a page instead of a tribe.
 */
function TribeUnavailable({ conversation, seq, refused }: { conversation: number; seq?: number; refused: boolean }) {
  if (!refused && connected.value)
    return (
      <>
        <div class="side" />
        <div class="main-pane opened" />
      </>
    );
  return (
    <>
      <Home />
      {refused && seq ? (
        <section class="main-pane opened" aria-label={t.post}>
          <Layers conversation={conversation} seq={seq} />
        </section>
      ) : (
        <section class="main-pane opened empty">
          <EmptyState
            icon="tribes"
            title={refused ? strings.notHere : t.offline}
            description={refused ? strings.notHereDescription : strings.needsConnection}
          >
            <a class="button" href={toTribe()}>
              {strings.allTribes}
            </a>
          </EmptyState>
        </section>
      )}
    </>
  );
}

export type Tab = 'about' | 'members' | 'chats' | 'records' | 'settings';

/** A Part is a tab of a tribe. The tribe's own tabs have no view here, because manage.tsx renders them. */
interface Part extends SectionLink {
  view?: VNode;
  badge?: number;
}

function partsOf(tribe: TribeInfo): Part[] {
  const { role, rights, reports, requests } = tribe;
  const own: [Tab | 'reports', IconName, unknown, number?][] = [
    ['chats', 'chats', role],
    ['members', 'people', role, requests],
    ['about', 'shield', true],
    ['reports', 'flag', rights.includes('DELETE_MESSAGES'), reports],
    ['records', 'clock', rights.includes('SEE_LOG')],
    ['settings', 'settings', role],
  ];
  return [
    { name: '', title: strings.posts, icon: 'write' },
    ...tribeTabs.all(tribe),
    ...own
      .filter(([, , shown]) => shown)
      .map(([name, icon, , badge]) => ({ name, title: strings.parts[name], icon, badge })),
  ];
}

/** reveal scrolls the tab bar to the active tab when the bar overflows, as it does on phones. */
function reveal(row: HTMLElement | null) {
  if (row)
    requestAnimationFrame(() => {
      if (row.scrollWidth > row.clientWidth)
        row.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
    });
}

const Tabs = ({ tribe, at }: { tribe: TribeInfo; at: string }) => (
  <nav class="menu" aria-label={t.whatToShow} ref={reveal}>
    {partsOf(tribe).map(({ name, title, icon, badge }) => (
      <a
        key={name}
        href={name ? toTribe(tribe.conversation_id, name) : toTribe(tribe.conversation_id)}
        aria-current={name === at ? 'page' : undefined}
      >
        <Icon name={icon} />
        <span class="grow truncate">{title}</span>
        {badge ? <span class="badge">{formatNumber(badge)}</span> : null}
      </a>
    ))}
  </nav>
);

function Header({ tribe, renew }: { tribe: TribeInfo; renew: () => Promise<void> }) {
  const { conversation_id, role, join_rule = 'INVITED' } = tribe;
  const d = dialog(conversation_id);
  const menu = (e: Event) => {
    const [at, back] = [menuPosition(e), e.currentTarget as HTMLElement];
    void manage().then((m) => m.tribeMenu(at, back, tribe));
  };
  return (
    <header class="tribe-header">
      <a class="icon up" href={toTribe()} aria-label={strings.allTribes}>
        <Icon name="back" />
      </a>
      <TribeAvatar tribe={tribe} size={72} />
      <h1 dir="auto" tabIndex={-1}>
        {tribe.name}
      </h1>
      <p class="small soft">
        {t.members(d?.info?.members ?? tribe.members ?? 0)} · {strings.joinedBy[join_rule]}
      </p>
      <p class="actions">
        {role ? (
          <>
            {hasRight(tribe.rights, 'INVITE') && (
              <button
                class="button little"
                aria-haspopup="dialog"
                onClick={() => void manage().then((m) => m.invite(tribe))}
              >
                <Icon name="people" small />
                {strings.invite}
              </button>
            )}
            <button class="button little" aria-haspopup="menu" onClick={menu}>
              <Icon name="check" small />
              {strings.joined}
              <Icon name="down" small />
            </button>
            <button
              class="button little"
              aria-label={strings.searchPosts}
              title={strings.searchPosts}
              onClick={() => searchIn(conversation_id)}
            >
              <Icon name="search" small />
            </button>
          </>
        ) : (
          <>
            <JoinButton tribe={tribe} renew={renew} />
            <button
              class="icon"
              aria-label={strings.reportTribe}
              title={strings.reportTribe}
              aria-haspopup="dialog"
              onClick={() => void manage().then((m) => m.reportTribe(tribe))}
            >
              <Icon name="flag" />
            </button>
          </>
        )}
      </p>
    </header>
  );
}

function JoinButton({ tribe, renew }: { tribe: TribeInfo; renew: () => Promise<void> }) {
  const { conversation_id, join_rule } = tribe;
  const invited = invitations.value.some((i) => i.conversation_id === conversation_id);
  const perform = (method: 'Groups.Join' | 'Groups.Decline' | 'Groups.WithdrawRequest') => () =>
    void enqueue(method, { conversation_id })
      .then(scheduleSync, () => {})
      .then(renew);
  // Where approval is required, only a moderator's invitation lets a user join.
  const [needsApproval, recheck] = useQuery(
    async () => invited && Boolean((await call('Groups.Get', { conversation_id })).needs_approval),
    () => false,
  );
  useEffect(() => void recheck(), [invitations.value]);
  const decline = invited && (
    <button class="button" onClick={perform('Groups.Decline')}>
      {t.decline}
    </button>
  );
  if (tribe.banned || tribe.ends_at) return null;
  if (!usersMay('change_members') || (invited && needsApproval.value === undefined)) return <>{decline}</>;
  if ((invited && !needsApproval.value) || join_rule === 'OPEN')
    return (
      <>
        <button class="button main" disabled={!connected.value} onClick={perform('Groups.Join')}>
          {t.join}
        </button>
        {decline}
      </>
    );
  if (tribe.declinedUntil) return <>{decline}</>;
  if (tribe.requested)
    return (
      <button class="button" onClick={perform('Groups.WithdrawRequest')}>
        {strings.withdraw}
      </button>
    );
  return join_rule === 'BY_REQUEST' ? (
    <>
      <button
        class="button main"
        aria-haspopup="dialog"
        onClick={() => void manage().then((m) => m.askToJoin(tribe, renew))}
      >
        {strings.askToJoin}
      </button>
      {decline}
    </>
  ) : null;
}

/**
 * StatusNotice shows banners for a deleted tribe, a ban or restriction, a name conflict, and a pending
 * join request or invitation.
 */
function StatusNotice({ tribe }: { tribe: TribeInfo }) {
  const { conversation_id, ends_at } = tribe;
  const restriction = dialog(conversation_id)?.info?.custom_rights?.restriction;
  const invited = invitations.value.find((i) => i.conversation_id === conversation_id);
  const note = (icon: IconName, description: string, warn = true, more?: preact.ComponentChildren) => (
    <p class={warn ? 'notice warn' : 'notice'} role="status">
      <Icon name={icon} />
      <span class="grow">{description}</span>
      {more}
    </p>
  );
  return (
    <>
      {ends_at
        ? note(
            'warn',
            strings.endsAt(formatFutureTime(ends_at)),
            true,
            tribe.role === 'OWNER' && usersMay('change_members') && (
              <button class="button little" onClick={() => void enqueue('Tribes.Restore', { conversation_id })}>
                {strings.restore}
              </button>
            ),
          )
        : null}
      {tribe.banned && note('block', strings.banned)}
      {restriction &&
        note(
          'lock',
          restriction.until ? strings.restrictedUntil(formatFutureTime(restriction.until)) : strings.restricted,
        )}
      {tribe.name_lost && hasRight(tribe.rights, 'CHANGE_INFO') && note('warn', strings.nameLost)}
      {!tribe.role && tribe.requested && note('clock', strings.requested, false)}
      {tribe.declinedUntil && note('lock', strings.requestDeclined(formatFutureTime(tribe.declinedUntil)), false)}
      {!tribe.role && invited && note('letter', t.invitedBy(nameOf(person(invited.by!))), false)}
    </>
  );
}

/** RelatedLinks links to the tribe's chats that the user has joined, and to the user's other tribes. */
function RelatedLinks({ tribe }: { tribe: TribeInfo }) {
  const chats = tribe.groups.filter((g) => dialog(g.conversation_id!));
  const others = tribes.value.filter((d) => d.conversation_id !== tribe.conversation_id);
  return (
    <nav class="menu related-menu" aria-label={strings.elsewhere}>
      {chats.length > 0 && <h2>{strings.yourChats}</h2>}
      {chats.map((g) => (
        <a key={g.conversation_id} href={toChat(g.conversation_id!)}>
          <Icon name="chats" />
          <span class="grow truncate" dir="auto">
            {g.name}
          </span>
          <Unread dialog={dialog(g.conversation_id!)} />
        </a>
      ))}
      {others.length > 0 && <h2>{tribe.role ? strings.otherTribes : strings.yourTribes}</h2>}
      {others.map((d) => (
        <a key={d.conversation_id} href={toTribe(d.conversation_id!)}>
          <TribeAvatar tribe={cardOf(d)} size={24} />
          <span class="grow truncate" dir="auto">
            {d.info?.name}
          </span>
          <Unread dialog={d} />
        </a>
      ))}
    </nav>
  );
}
