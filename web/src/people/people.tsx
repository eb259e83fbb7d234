// The people whom the person knows, and everything between the two: on the left who, on the right
// the one who is chosen.

import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { open } from '../api/socket.ts';
import { directWith, openDirect } from '../dialogs/direct.ts';
import { acquaintances, inCommon, meetPeople } from '../groups/acquaintances.ts';
import { InCommon } from '../groups/common-groups.tsx';
import { picking } from '../groups/people-picker.tsx';
import { oneStop, toList } from '../ui/keyboard.ts';
import { PersonFace } from '../ui/avatar.tsx';
import { Icon } from '../ui/icons.tsx';
import { Mark } from '../ui/badge.tsx';
import { Requests } from '../ui/requests.tsx';
import { Rows } from '../ui/rows.tsx';
import { closeSheet, openSheet } from '../ui/sheet.tsx';
import { Portrait } from '../profiles/person.tsx';
import { useFollowed, whetherThere } from '../profiles/presence.ts';
import { go, route, toPerson, toSettings } from '../route.ts';
import { me, nameOf, person, type Person } from '../store/state.ts';
import { language, number, t } from '../i18n/all.ts';
import { hasAll, wordsOf } from '../i18n/search.ts';
import { contacts, newcomers } from './contacts.ts';
import { Wanting } from './followers.tsx';
import { wanting } from './follows.ts';
import { allTags, friendOf, friends } from './friends.ts';
import { asking } from './pending-friends.ts';
import { TagChips } from './tags.tsx';
import { Ways } from './actions.tsx';
import { say } from './strings.ts';

const kinds = {
  all: () => true,
  friends: (p: Person) => Boolean(p.friend),
  contacts: (p: Person) => Boolean(p.contact_name),
};
type Kind = keyof typeof kinds;

const tagsOf = (p: Person) => friendOf(p.user_id)?.tags ?? [];
const starred = (p: Person) => Boolean(friendOf(p.user_id)?.starred);
const rank = (p: Person) => (newcomers.value.has(p.user_id) ? 0 : starred(p) ? 1 : 2);

export function People() {
  const who = route.value.at === 'people' ? route.value.who : '';
  return (
    <>
      <List who={who} />
      {who ? (
        <One key={who} id={who} />
      ) : (
        <section class="talk empty">
          <div class="nothing grow">
            <Icon name="people" />
            <h2>{say.choosePerson}</h2>
          </div>
        </section>
      )}
    </>
  );
}

/** find leads to somebody by their username. */
const find = () =>
  openSheet(
    picking({
      title: say.findSomebody,
      action: say.show,
      one: true,
      done: ([id]) => {
        closeSheet();
        go(toPerson(id!));
      },
    }),
  );

const openAddressBook = async () => openSheet((await import('./address-book.tsx')).AddressBook);

function List({ who }: { who: string }) {
  const kind = useSignal<Kind>('all');
  const sought = useSignal('');
  const tag = useSignal('');
  const wanted = kind.value === 'friends' && allTags.value.includes(tag.value) ? tag.value : '';
  useEffect(() => void meetPeople(), []);
  const requests = asking();
  const asked = useSignal(false);
  const toFollow = wanting.value.length;
  const inRequests = asked.value && requests.length + toFollow > 0;
  const words = wordsOf(sought.value);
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
              asked.value = false;
            }}
          >
            <Icon name="back" />
          </button>
        )}
        <h1 class="grow">{inRequests ? t.requests : t.people}</h1>
        {!inRequests && (
          <Requests
            n={requests.length + toFollow}
            show={() => {
              asked.value = true;
            }}
          />
        )}
        <button
          class="icon"
          aria-label={say.addressBook}
          title={say.addressBook}
          onClick={() => void openAddressBook()}
        >
          <Icon name="phone" />
        </button>
        <button class="icon" aria-label={say.findSomebody} onClick={find}>
          <Icon name="plus" />
        </button>
      </header>
      <div class="find">
        <label class="field">
          <Icon name="search" small />
          <input
            type="search"
            id="search"
            placeholder={t.search}
            aria-label={say.searchPeople}
            value={sought.value}
            onInput={(e) => {
              sought.value = e.currentTarget.value;
            }}
            onKeyDown={toList}
          />
        </label>
      </div>
      {!inRequests && (
        <div class="tabs" role="group" aria-label={say.whichPeople}>
          {(Object.keys(kinds) as Kind[]).map((k) => (
            <button
              key={k}
              aria-pressed={kind.value === k}
              onClick={() => {
                kind.value = k;
              }}
            >
              {say.peopleKinds[k]}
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
        <ul class="dialogs scroll" {...oneStop}>
          {inRequests
            ? requests.map((r) => (
                <li key={r.user_id}>
                  <Row person={person(r.user_id!)} here={r.user_id === who} says={r.text || say.wantsFriend('')} />
                </li>
              ))
            : shown.map((p) => (
                <li key={p.user_id}>
                  <Row
                    person={p}
                    here={p.user_id === who}
                    says={newcomers.value.has(p.user_id) ? say.hasJoined : undefined}
                  />
                </li>
              ))}
          {inRequests && toFollow > 0 && (
            <li>
              <button
                class="archived"
                aria-haspopup="dialog"
                data-item
                tabIndex={-1}
                onClick={() => openSheet(Wanting)}
              >
                <Icon name="people" />
                {say.wantToFollow}
                <span class="faint small">{number(toFollow)}</span>
              </button>
            </li>
          )}
        </ul>
      ) : (
        <div class="nothing grow">
          <Icon name="people" />
          <h2>{words.length ? t.nothingFound : say.nobodyOf[kind.value]}</h2>
          <button class="button main" onClick={find}>
            {say.findSomebody}
          </button>
        </div>
      )}
    </section>
  );
}

const Row = ({ person: p, here, says }: { person: Person; here: boolean; says?: string }) => (
  <a href={toPerson(p.user_id)} aria-current={here ? 'true' : undefined} data-item tabIndex={-1}>
    <PersonFace id={p.user_id} presence />
    <span class="two">
      <span>
        <b class="name cut" dir="auto">
          {nameOf(p)}
        </b>
        <Mark of={p} />
        {p.friend && (
          <span class="small faint">
            {starred(p) && (
              <span role="img" aria-label={say.starred}>
                ★{' '}
              </span>
            )}
            {say.isFriend}
          </span>
        )}
      </span>
      <span>
        <span class="say cut" dir="auto">
          {says ? says : p.blocked ? say.isBlocked : whetherThere(p.presence) || (p.username && `@${p.username}`)}
        </span>
      </span>
    </span>
  </a>
);

function One({ id }: { id: string }) {
  const p = person(id);
  const own = id === me.value;
  const back = useRef<HTMLAnchorElement>(null);
  useEffect(() => {
    if (back.current!.checkVisibility()) back.current!.focus();
  }, []); // On a phone the list is gone.
  const direct = directWith(id);
  useFollowed([id], direct?.conversation_id ?? inCommon(id)[0]?.conversation_id);
  return (
    <section class="talk" aria-label={nameOf(p)}>
      <header class="bar">
        <a class="icon up" ref={back} href="#/people" aria-label={t.back}>
          <Icon name="back" />
        </a>
        <h1 class="who cut grow" dir="auto">
          {nameOf(p)}
        </h1>
      </header>
      <div class="scroll">
        <div class="page about">
          <aside class="seen">
            <div class="card">
              <Portrait person={p}>
                {own && (
                  <a class="button" href={toSettings('profile')}>
                    <Icon name="write" small />
                    {t.changeProfile}
                  </a>
                )}
                {!own && !p.gone && (
                  <button
                    class="button main"
                    disabled={!direct && !open.value}
                    onClick={() => void openDirect(id, inCommon(id)[0]?.conversation_id)}
                  >
                    <Icon name="chats" small />
                    {direct || p.may_write ? t.message : say.sendRequest}
                  </button>
                )}
              </Portrait>
            </div>
          </aside>
          {!own && !p.gone && (
            <div class="sheet">
              <Rows>
                <Ways id={id} />
              </Rows>
              <InCommon user={id} />
            </div>
          )}
        </div>
      </div>
    </section>
  );
}
