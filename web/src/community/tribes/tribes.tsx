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

import { rovingTabIndex } from '../../ui/keyboard.ts';
import { Avatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { hasOwnPage, openOwnPage } from '../../store/follows.ts';
import { route, toTribe } from '../../route.ts';
import { isMuted, type Dialog } from '../../store/dialog.ts';
import { tribes } from '../../store/state.ts';
import { formatNumber, t } from '../../i18n/index.ts';
import { unreadNotices } from '../../store/tribe-activity.ts';
import { discoveryEnabled } from './discovery.ts';
import { cards } from './state.ts';
import { TribeAvatar } from './common.tsx';
import { strings } from './strings.ts';
import { openSheet } from '../../ui/sheet.tsx';
import { offers } from '../../store/features.ts';
import { VirtualRows } from '../../ui/virtual-rows.tsx';

const lists = { activity: 'bell', events: 'event', favourites: 'star', seen: 'clock' } as const;
export type List = keyof typeof lists;

export const streams = { feed: 'activity', discover: 'search', recommended: 'globe' } as const;
export type Stream = keyof typeof streams;
export const offeredStreams = (): Stream[] => (discoveryEnabled.value ? (Object.keys(streams) as Stream[]) : ['feed']);

const found = () => void import('./form.tsx').then((m) => m.createTribe());
const openCreateMenu = async () => openSheet((await import('../../chats/groups/new.tsx')).CreateMenu);

export function Tribes() {
  const [first = '', part = '', tag] = route.value.at === 'tribes' ? route.value.path : [];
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
      ) : Object.hasOwn(lists, first) ? (
        <Lazy key={first} load={() => import('./lists.tsx')} name="OwnList" props={{ list: first as List }} />
      ) : first === 'discover' && discoveryEnabled.value ? (
        <Lazy
          key={first}
          load={() => import('../feed/discover.tsx')}
          name="Discover"
          props={{ tag: part || undefined }}
        />
      ) : first === 'recommended' && discoveryEnabled.value ? (
        <Lazy key={first} load={() => import('../feed/recommended.tsx')} name="Recommended" props={{}} />
      ) : first === 'all' ? (
        <section class="main-pane empty">
          <Welcome />
        </section>
      ) : (
        <Lazy
          key="feed"
          load={() => import('../feed/feed.tsx')}
          name="Feed"
          props={{ conversation: Number(part) || 0, seq: Number(tag) || undefined, first: !first }}
        />
      )}
    </>
  );
}

/** Home is the sidebar that links to the user's tribes and personal lists. */
export function Home({ at }: { at?: string }) {
  const unread = unreadNotices();
  return (
    <section class="side" aria-label={t.tribes}>
      <header class="bar">
        <h1 class="grow">{t.tribes}</h1>
        <button
          class="icon"
          aria-label={t.createMenu}
          title={t.createMenu}
          aria-haspopup="dialog"
          onClick={openCreateMenu}
        >
          <Icon name="plus" />
        </button>
      </header>
      <div class="scroll">
        <nav class="menu streaming" aria-label={strings.streamsTitle}>
          {offeredStreams().map((to) => (
            <a key={to} href={toTribe(to)} aria-current={(at === '' ? 'feed' : at) === to ? 'page' : undefined}>
              <Icon name={streams[to]} />
              <span class="grow truncate">{strings.streams[to]}</span>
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
          {(Object.keys(lists) as List[]).map((list) => (
            <a key={list} href={toTribe(list)} aria-current={at === list ? 'page' : undefined}>
              <Icon name={lists[list]} />
              <span class="grow truncate">{strings.lists[list]}</span>
              {list === 'activity' && unread > 0 && (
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
      {offers('tribes') && (
        <button class={some ? 'button' : 'button main'} aria-haspopup="dialog" onClick={found}>
          {strings.found}
        </button>
      )}
      {discoveryEnabled.value && (
        <a class="button" href={toTribe('discover')}>
          {strings.findTribes}
        </a>
      )}
      {!some && <p class="small faint">{strings.orByLink}</p>}
    </div>
  );
}
