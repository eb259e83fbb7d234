// The People section: a list of friends, contacts and chat partners, and the selected user's profile.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { connected } from '../../api/socket.ts';
import { mayMessage, directWith, openDirect } from '../../store/directs.ts';
import { acquaintances, commonGroups, loadAcquaintances } from '../../store/acquaintances.ts';
import { CommonGroups } from '../../chats/groups/common-groups.tsx';
import { peoplePickerSheet } from '../../components/people-picker.tsx';
import { rovingTabIndex, focusList } from '../../ui/keyboard.ts';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { remembered, useScrollMemory } from '../../ui/remembered.ts';
import { UserBadge } from '../../ui/badge.tsx';
import { RequestsButton } from '../../ui/requests.tsx';
import { Rows } from '../../ui/rows.tsx';
import { closeSheet, openSheet } from '../../ui/sheet.tsx';
import { ProfileHeader } from './person.tsx';
import { usePresence, presenceLabel } from '../../store/presence.ts';
import { navigate, route, toPerson, toSettings } from '../../route.ts';
import { me, nameOf, person, type Person } from '../../store/state.ts';
import { isBot } from '../../store/dialog.ts';
import { language, formatNumber, t } from '../../i18n/index.ts';
import { hasAll, wordsOf } from '../../i18n/search.ts';
import { Activity } from './activity.tsx';
import { personNotices, unreadPersonNotices } from '../../store/person-notices.ts';
import { contacts, newcomers } from './contacts.ts';
import { FollowRequests } from './followers.tsx';
import { followRequests } from '../../store/follows.ts';
import { allTags, friendOf, friends, usesFriends } from './friends.ts';
import { incomingFriendRequests } from '../../store/pending-friends.ts';
import { TagChips } from './tags.tsx';
import { PersonActions } from './actions.tsx';
import { strings } from './strings.ts';
import { offers } from '../../store/features.ts';
import { VirtualRows } from '../../ui/virtual-rows.tsx';
import { usersMay } from '../../store/message-limits.ts';

const kinds = {
  all: () => true,
  friends: (p: Person) => Boolean(p.friend),
  contacts: (p: Person) => Boolean(p.contact_name),
  activity: () => false, // This tab lists notices instead.
};
type Kind = keyof typeof kinds;

function isOffered(kind: Kind): boolean {
  if (kind === 'friends') return usesFriends();
  if (kind !== 'activity') return true;
  return offers('friends') || offers('followers') || offers('phone_numbers') || Boolean(personNotices.value?.length);
}

const tagsOf = (p: Person) => friendOf(p.user_id)?.tags ?? [];
const starred = (p: Person) => Boolean(friendOf(p.user_id)?.starred);
const rank = (p: Person) => (newcomers.value.has(p.user_id) ? 0 : starred(p) ? 1 : 2);

export function People() {
  const who = route.value.at === 'people' ? route.value.who : '';
  return (
    <>
      <List who={who} />
      {who ? (
        <PersonDetails key={who} id={who} />
      ) : (
        <section class="main-pane empty">
          <div class="empty-state grow">
            <Icon name="people" />
            <h2>{strings.choosePerson}</h2>
          </div>
        </section>
      )}
    </>
  );
}

/** find opens the user search, and navigates to the selected profile. */
const find = () =>
  openSheet(
    peoplePickerSheet({
      form: 'find person',
      title: strings.findSomebody,
      action: strings.show,
      max: 1,
      done: ([id]) => {
        closeSheet();
        navigate(toPerson(id!));
      },
    }),
  );

const openAddressBook = async () => openSheet((await import('./address-book.tsx')).AddressBook);

function List({ who }: { who: string }) {
  const kind = remembered<Kind>('people tab', 'all');
  const query = remembered('people query', '');
  const tag = remembered('people tag', '');
  const list = useScrollMemory(`people ${kind.value} ${query.value}`);
  const wanted = kind.value === 'friends' && allTags.value.includes(tag.value) ? tag.value : '';
  useEffect(() => void loadAcquaintances(), []);
  const requests = incomingFriendRequests();
  const requested = useSignal(false);
  useEffect(() => {
    if (route.value.at === 'people' && route.value.activity) [kind.value, requested.value] = ['activity', false];
  }, [route.value]);
  const toFollow = followRequests.value.length;
  const inRequests = requested.value && requests.length + toFollow > 0;
  const words = wordsOf(query.value);
  const known = [
    ...new Set([...friends.value, ...contacts.value].map((p) => p.user_id!).concat(acquaintances.value)),
  ].map(person);
  const shown = known
    .filter((p) => !p.gone)
    .filter(kinds[kind.value])
    .filter(
      (p) => (!wanted || tagsOf(p).includes(wanted)) && hasAll([nameOf(p), p.username, ...tagsOf(p)].join(' '), words),
    )
    .sort((a, b) => rank(a) - rank(b) || nameOf(a).localeCompare(nameOf(b), language.value));
  return (
    <section class="side" aria-label={t.people}>
      <header class="bar">
        {inRequests && (
          <button
            class="icon back"
            aria-label={t.back}
            onClick={() => {
              requested.value = false;
            }}
          >
            <Icon name="back" />
          </button>
        )}
        <h1 class="grow">{inRequests ? t.requests : t.people}</h1>
        {!inRequests && (
          <RequestsButton
            n={requests.length + toFollow}
            show={() => {
              requested.value = true;
            }}
          />
        )}
        {offers('phone_numbers') && usersMay('create_chats') && (
          <button
            class="icon"
            aria-label={strings.addressBook}
            title={strings.addressBook}
            onClick={() => void openAddressBook()}
          >
            <Icon name="phone" />
          </button>
        )}
        <button class="icon" aria-label={strings.findSomebody} onClick={find}>
          <Icon name="plus" />
        </button>
      </header>
      <div class="search-box">
        <label class="field">
          <Icon name="search" small />
          <input
            type="search"
            id="search"
            placeholder={t.search}
            aria-label={strings.searchPeople}
            value={query.value}
            onInput={(e) => {
              query.value = e.currentTarget.value;
            }}
            onKeyDown={focusList}
          />
        </label>
      </div>
      {!inRequests && (
        <div class="tabs people-tabs" role="group" aria-label={strings.whichPeople}>
          {(Object.keys(kinds) as Kind[]).filter(isOffered).map((k) => (
            <button
              key={k}
              aria-pressed={kind.value === k}
              onClick={() => {
                kind.value = k;
              }}
            >
              {strings.peopleKinds[k]}
              {k === 'activity' && unreadPersonNotices.value > 0 && (
                <span class="badge">{formatNumber(unreadPersonNotices.value)}</span>
              )}
            </button>
          ))}
        </div>
      )}
      {!inRequests && kind.value === 'friends' && (
        <TagChips
          on={(one) => one === wanted}
          turn={(one) => {
            tag.value = one === wanted ? '' : one;
          }}
        />
      )}
      {inRequests || shown.length ? (
        <ul class="dialogs scroll" ref={list} {...rovingTabIndex}>
          {inRequests ? (
            requests.map((r) => (
              <li key={r.user_id}>
                <Row
                  person={person(r.user_id!)}
                  here={r.user_id === who}
                  description={r.text || strings.wantsFriend('')}
                />
              </li>
            ))
          ) : (
            <VirtualRows items={shown} keyOf={(p) => p.user_id} current={who}>
              {(p, row) => (
                <li {...row}>
                  <Row
                    person={p}
                    here={p.user_id === who}
                    description={newcomers.value.has(p.user_id) ? strings.hasJoined : undefined}
                  />
                </li>
              )}
            </VirtualRows>
          )}
          {inRequests && toFollow > 0 && (
            <li>
              <button
                class="archived"
                aria-haspopup="dialog"
                data-item
                tabIndex={-1}
                onClick={() => openSheet(FollowRequests)}
              >
                <Icon name="people" />
                {strings.wantToFollow}
                <span class="faint small">{formatNumber(toFollow)}</span>
              </button>
            </li>
          )}
        </ul>
      ) : kind.value === 'activity' ? (
        <Activity matches={(id) => hasAll(nameOf(person(id)), words)} />
      ) : (
        <div class="empty-state grow">
          <Icon name="people" />
          <h2>{words.length ? t.nothingFound : strings.nobodyOf[kind.value]}</h2>
          <button class="button main" onClick={find}>
            {strings.findSomebody}
          </button>
          <a class="button" href={toSettings('invite')}>
            {t.settingsPages.invite}
          </a>
        </div>
      )}
    </section>
  );
}

const Row = ({ person: p, here, description }: { person: Person; here: boolean; description?: string }) => (
  <a href={toPerson(p.user_id)} aria-current={here ? 'true' : undefined} data-item tabIndex={-1}>
    <PersonAvatar id={p.user_id} presence />
    <span class="two-line">
      <span>
        <b class="name truncate" dir="auto">
          {nameOf(p)}
        </b>
        <UserBadge of={p} />
        {p.friend && (
          <span class="small faint">
            {starred(p) && (
              <span role="img" aria-label={strings.starred}>
                ★{' '}
              </span>
            )}
            {strings.isFriend}
          </span>
        )}
      </span>
      <span>
        <span class="subtitle truncate" dir="auto">
          {description
            ? description
            : p.blocked
              ? strings.isBlocked
              : presenceLabel(p) || (p.username && `@${p.username}`)}
        </span>
      </span>
    </span>
  </a>
);

function PersonDetails({ id }: { id: string }) {
  const p = person(id);
  const own = id === me.value;
  const back = useRef<HTMLAnchorElement>(null);
  useEffect(() => {
    if (back.current!.checkVisibility()) back.current!.focus();
  }, []); // On phones this view replaces the list, so move focus here.
  const direct = directWith(id);
  usePresence([id], direct?.conversation_id ?? commonGroups(id)[0]?.conversation_id);
  return (
    <section class="main-pane" aria-label={nameOf(p)}>
      <header class="bar">
        <a class="icon up" ref={back} href="#/people" aria-label={t.back}>
          <Icon name="back" />
        </a>
        <h1 class="headline truncate grow" dir="auto">
          {nameOf(p)}
        </h1>
      </header>
      <div class="scroll">
        <div class="page about">
          <aside class="preview-pane">
            <div class="card">
              <ProfileHeader person={p}>
                {own && usersMay('change_profiles') && (
                  <a class="button" href={toSettings('profile')}>
                    <Icon name="write" small />
                    {t.changeProfile}
                  </a>
                )}
                {!own && !p.gone && mayMessage(id) && (
                  <button
                    class="button main"
                    disabled={!direct && !connected.value}
                    onClick={() => void openDirect(id, commonGroups(id)[0]?.conversation_id)}
                  >
                    <Icon name="chats" small />
                    {direct || p.may_write || isBot(id) ? t.message : strings.sendMessageRequest}
                  </button>
                )}
              </ProfileHeader>
            </div>
          </aside>
          {!own && !p.gone && (
            <div class="sheet">
              <Rows>
                <PersonActions id={id} />
              </Rows>
              <CommonGroups user={id} />
            </div>
          )}
        </div>
      </div>
    </section>
  );
}
