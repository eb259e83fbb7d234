// The Tribes tab. The left pane lists the user's tribes or the open tribe's tabs, and the right pane shows
// the selection.
//
// Routes under #/t, which defaults to the feed:
//   - Tribe: <id>, <id>/<tab>, <id>/members/requests, <id>/tag/<hashtag>
//   - Post: <id>/<seq>, <id>/<seq>/<meetup date>, feed/<id>/<seq>
//   - Page: of/<user id>/<hashtag>
//   - Browsing: feed, discover/<tag>, recommended, all
//   - Personal lists: activity, events, favourites, seen
//
// Any post route can end with comment/<seq>.

import type { VNode } from 'preact';
import { rovingTabIndex } from '../../ui/keyboard.ts';
import { Avatar } from '../../ui/avatar.tsx';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { hasOwnPage, openOwnPage } from '../../store/follows.ts';
import { route, toTribe } from '../../route.ts';
import { isMuted, type Dialog } from '../../store/dialog.ts';
import { tribes } from '../../store/state.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { unreadNotices } from '../../store/tribe-activity.ts';
import { cards } from './state.ts';
import { TribeAvatar } from './common.tsx';
import { strings } from './strings.ts';
import { openSheet } from '../../ui/sheet.tsx';
import { offers } from '../../store/features.ts';
import { VirtualRows } from '../../ui/virtual-rows.tsx';
import { personalLists, streamLinks, streamPanes, type Section } from './slots.ts';
import { labels } from './labels.ts';
import { usersMay } from '../../store/message-limits.ts';

const ownList = (name: keyof typeof strings.lists, icon: IconName): Section => ({
  name,
  title: strings.lists[name],
  icon,
  view: <Lazy load={() => import('./lists.tsx')} name="OwnList" props={{ list: name }} />,
});

const lists = (): Section[] => [
  ownList('activity', 'bell'),
  ...personalLists.all(),
  ownList('favourites', 'star'),
  ownList('seen', 'clock'),
];

const found = () => void import('./form.tsx').then((m) => m.createTribe());
const openCreateMenu = async () => openSheet((await import('../../chats/groups/new.tsx')).CreateMenu);

export function Tribes() {
  const path = route.value.at === 'tribes' ? route.value.path : [];
  const [first = '', part = '', tag] = path;
  const list = lists().find(({ name }) => name === first);
  const conversation = Number(first);
  if (Number.isSafeInteger(conversation) && conversation > 0)
    return (
      <Lazy key={conversation} load={() => import('./tribe.tsx')} name="Tribe" props={{ conversation, part, tag }} />
    );
  return (
    <>
      <Home at={first} />
      {first === 'of' && part ? (
        <Lazy key={part} load={() => import('./page.tsx')} name="Page" props={{ of: part, tag, up: toTribe() }} />
      ) : list ? (
        <ListPane key={first} list={list} />
      ) : (
        (first !== 'all' && streamPanes.first(path)) || (
          <section class="main-pane empty">
            <Welcome />
          </section>
        )
      )}
    </>
  );
}

function ListPane({ list }: { list: Section }): VNode {
  return (
    <section class="main-pane opened" aria-label={list.title}>
      <header class="bar">
        <a class="icon up" href={toTribe('all')} aria-label={t.back}>
          <Icon name="back" />
        </a>
        <h1 class="headline">
          <span class="truncate">{list.title}</span>
        </h1>
      </header>
      <div class="scroll">
        <div class="wall">
          <div class="stack">{list.view}</div>
        </div>
      </div>
    </section>
  );
}

/** Home is the sidebar that links to the user's tribes and personal lists. */
export function Home({ at }: { at?: string }) {
  const unread = unreadNotices();
  return (
    <section class="side" aria-label={labels.tribes}>
      <header class="bar">
        <h1 class="grow">{labels.tribes}</h1>
        {usersMay('create_chats') && (
          <button
            class="icon"
            aria-label={t.createMenu}
            title={t.createMenu}
            aria-haspopup="dialog"
            onClick={openCreateMenu}
          >
            <Icon name="plus" />
          </button>
        )}
      </header>
      <div class="scroll">
        <nav class="menu streaming" aria-label={strings.streamsTitle}>
          {streamLinks.all().map(({ name, title, icon }) => (
            <a key={name} href={toTribe(name)} aria-current={(at === '' ? 'feed' : at) === name ? 'page' : undefined}>
              <Icon name={icon} />
              <span class="grow truncate">{title}</span>
            </a>
          ))}
        </nav>
        {tribes.value.length ? (
          <ul class="dialogs" {...rovingTabIndex}>
            <VirtualRows items={tribes.value} keyOf={(d) => d.conversation_id!}>
              {(d, row) => (
                <li {...row}>
                  <Row dialog={d} />
                </li>
              )}
            </VirtualRows>
          </ul>
        ) : (
          <>
            <p class="small soft none-yet">{strings.noTribes}</p>
            <div class="on-phone">
              <Welcome />
            </div>
          </>
        )}
        <nav class="menu personal-menu" aria-label={strings.yours}>
          {hasOwnPage() && (
            <button onClick={() => void openOwnPage()}>
              <Icon name="megaphone" />
              <span class="grow truncate">{t.yourPage}</span>
            </button>
          )}
          {lists().map(({ name, title, icon }) => (
            <a key={name} href={toTribe(name)} aria-current={at === name ? 'page' : undefined}>
              <Icon name={icon} />
              <span class="grow truncate">{title}</span>
              {name === 'activity' && unread > 0 && (
                <span class="badge">
                  {formatNumber(unread)}
                  <span class="sr"> {t.unreadWord}</span>
                </span>
              )}
            </a>
          ))}
        </nav>
      </div>
    </section>
  );
}

export const cardOf = ({ conversation_id, info }: Dialog) => ({
  ...cards.value.find((c) => c.conversation_id === conversation_id),
  conversation_id,
  name: info?.name,
});

export const Unread = ({ dialog: d }: { dialog?: Dialog }) =>
  d?.state?.unread ? (
    <span class={isMuted(d) ? 'badge quiet' : 'badge'}>
      {formatNumber(d.state.unread)}
      <span class="sr"> {t.unreadWord}</span>
    </span>
  ) : null;

function Row({ dialog: d }: { dialog: Dialog }) {
  const card = cardOf(d);
  return (
    <a href={toTribe(d.conversation_id!)} data-item tabIndex={-1}>
      <TribeAvatar tribe={card} />
      <span class="two-line">
        <span>
          <b class="name truncate" dir="auto">
            {card.name}
          </b>
          {isMuted(d) && <Icon name="quiet" small />}
        </span>
        <span>
          <span class="subtitle truncate">{card.ends_at ? strings.dissolved : t.members(d.info?.members ?? 0)}</span>
          <Unread dialog={d} />
        </span>
      </span>
    </a>
  );
}

export function Welcome() {
  const some = tribes.value.length > 0;
  return (
    <div class="welcome">
      <div class="avatar-cluster">
        {['dawn', 'cove', 'dusk'].map((art) => (
          <Avatar key={art} id={art} name="" image={`/art/${art}.svg`} shape="tribe" />
        ))}
      </div>
      <h2>{some ? strings.chooseTribe : strings.findPeople}</h2>
      <p class="soft">{strings.whatATribeIs}</p>
      {offers('tribes') && usersMay('create_chats') && (
        <button class={some ? 'button' : 'button main'} aria-haspopup="dialog" onClick={found}>
          {strings.found}
        </button>
      )}
      {streamLinks.all().some(({ name }) => name === 'discover') && (
        <a class="button" href={toTribe('discover')}>
          {strings.findTribes}
        </a>
      )}
      {!some && <p class="small faint">{strings.orByLink}</p>}
    </div>
  );
}
