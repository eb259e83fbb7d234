// The chat list. Pinned chats come first; the rest are sorted by latest message.

import type { ComponentChildren } from 'preact';
import { mayBeSent } from '@kith/sdk';
import { useComputed } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { ChatFolder } from '@kith/sdk/types';
import { hasPosts, isMuted, isSaved, isService, isUnread, type Dialog } from '../../store/dialog.ts';
import { archived, chats, me, nameOf, person, requests, sendTimes } from '../../store/state.ts';
import type { Message } from '@kith/sdk/log';
import { pending } from '../../store/outbox.ts';
import { hasSynced, hasUnavailableChats } from '../../store/sync.ts';
import { chatsIn, folderList, loadFolderSheets } from '../folders/state.ts';
import { invitations } from '../../store/invitations.ts';
import { rovingTabIndex, focusComposer, focusList } from '../../ui/keyboard.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { recordingIn } from '../../messaging/files/recordings.ts';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { remembered, useScrollMemory } from '../../ui/remembered.ts';
import { openSheet } from '../../ui/sheet.tsx';
import { IsolatedText, PreviewText } from '../../components/text/bidi.tsx';
import { truncate } from '../../components/text/preview.ts';
import { navigate, route, toChat, toChatAsLeft } from '../../route.ts';
import {
  showsResults,
  endSearch,
  filtered,
  filters,
  searching,
  searchText,
  setSearchText,
} from '../../store/search.ts';
import { formatShortTime, formatNumber, t } from '../../i18n/index.ts';
import { hasAll, wordsOf } from '../../i18n/search.ts';
import { openChatMenu } from './open-menu.ts';
import { importedName, titleOf } from '../../store/titles.ts';
import { useReadThrough, wasRead, Ticks } from '../../components/read-status.tsx';
import { typingIn } from './typing.ts';
import { hasUnread, unreadThreads } from '../../store/tribe-activity.ts';
import { unsentDrafts } from '../../store/unsent-drafts.ts';
import { VirtualRows } from '../../ui/virtual-rows.tsx';
import { Lock } from '../../components/lock.tsx';
import { chatListButtons, chatListNotices, chatListPlaceholders } from '../../slots/chat-list.ts';
import { closePlace, currentPlace, openPlace } from './place.ts';
import { missedCallFrom } from '../../store/missed-calls.ts';
import { usersMay } from '../../store/message-limits.ts';

const kinds = {
  all: () => true,
  unread: hasUnread,
  people: (d: Dialog) => Boolean(d.peer),
  groups: (d: Dialog) => d.info?.type === 'GROUP',
  channels: hasPosts,
};
type Kind = keyof typeof kinds;

export function Chats() {
  const tab = remembered<Kind | number>('chats tab', 'all'); // A built-in filter or a folder ID.
  const sizes = {
    chats: chats.value.length,
    archive: archived.value.length,
    requests: requests.value.length + invitations.value.length,
  };
  const place = sizes[currentPlace.value] ? currentPlace.value : 'chats'; // Leave a folder when it becomes empty.
  useEffect(() => {
    currentPlace.value = place; // Otherwise, the next request would reopen the folder.
  }, [place]);
  const folders = (place === 'chats' && folderList.value.folders) || [];
  const folder = folders.find((f) => f.folder_id === tab.value);
  const tabs = Object.keys(kinds) as Kind[];
  const kind = tabs.find((k) => k === tab.value) ?? 'all';
  const shown = showsResults.value
    ? named()
    : folder
      ? chatsIn(folder)
      : { chats: chats.value, archive: archived.value, requests: requests.value }[place].filter(kinds[kind]);
  const list = useScrollMemory(
    showsResults.value ? `search ${searchText.value} ${JSON.stringify(filters.value)}` : `${place} ${tab.value}`,
  );
  const toArchive = place === 'chats' && !showsResults.value && !folder && kind === 'all' && sizes.archive > 0;
  const kindTab = (k: Kind) => (
    <button
      key={k}
      aria-pressed={!folder && kind === k}
      onClick={() => {
        tab.value = k;
      }}
    >
      {t.kinds[k]}
    </button>
  );
  return (
    <section class="side" aria-label={t.chats}>
      <header class="bar">
        {place !== 'chats' && (
          <button class="icon back" aria-label={t.back} onClick={closePlace}>
            <Icon name="back" />
          </button>
        )}
        <h1 class="grow">{t[place]}</h1>
        {chatListButtons.render()}
        <button class="icon" aria-label={t.folders} onClick={async () => (await loadFolderSheets()).showFolders()}>
          <Icon name="folder" />
        </button>
        {(usersMay('create_chats') || usersMay('change_members')) && (
          <button class="icon" aria-label={t.newChat} onClick={() => void openNewChat()}>
            <Icon name="write" />
          </button>
        )}
      </header>
      <SearchField first={shown[0]} />
      {searching.value && <Lazy load={() => import('../../messaging/search/filters.tsx')} name="SearchFilters" quiet />}
      {place !== 'requests' && !showsResults.value && (
        <div class="tabs" role="group" aria-label={t.whichChats}>
          {kindTab('all')}
          {folders.map((f) => (
            <FolderTab
              key={f.folder_id}
              folder={f}
              selected={f === folder}
              select={() => {
                tab.value = f.folder_id!;
              }}
            />
          ))}
          {tabs.slice(1).map(kindTab)}
        </div>
      )}
      {!searching.value && chatListNotices.render()}
      {place === 'chats' && !showsResults.value && sizes.requests > 0 && (
        <RequestsRow count={sizes.requests} show={() => openPlace('requests')} />
      )}
      {place === 'chats' && !showsResults.value && unsentDrafts.value.size > 0 && (
        <Lazy load={() => import('../../components/unsent-text.tsx')} name="UnsentDraftRows" quiet />
      )}
      {shown.length || toArchive || place === 'requests' || showsResults.value ? (
        <ul class="dialogs scroll" key={showsResults.value} ref={list} {...rovingTabIndex}>
          {place === 'requests' && !showsResults.value && (
            <Lazy load={() => import('../groups/invitation-list.tsx')} name="Invitations" />
          )}
          <ChatRows dialogs={shown} />
          {showsResults.value && (
            <Lazy load={() => import('./search-results.tsx')} name="SearchResults" props={{ above: shown }} quiet />
          )}
          {toArchive && (
            <li>
              <button class="archived" data-item tabIndex={-1} onClick={() => openPlace('archive')}>
                <Icon name="box" />
                {t.archive}
                <span class="faint small grow">{formatNumber(sizes.archive)}</span>
                <UnreadChats among={archived.value} />
              </button>
            </li>
          )}
        </ul>
      ) : (
        <EmptyList some={sizes.chats + sizes.archive > 0} />
      )}
      {!searching.value && chats.value.some((d) => d.state?.last && !isService(d) && !isSaved(d)) && (
        <Lazy load={() => import('../../messaging/push/offer.tsx')} name="NotificationOffer" quiet />
      )}
    </section>
  );
}

function ChatRows({ dialogs }: { dialogs: readonly Dialog[] }) {
  const openChat = route.value.at === 'chat' ? route.value.conversation : undefined;
  return (
    <VirtualRows items={dialogs} keyOf={(d) => d.conversation_id!} current={openChat}>
      {(d, row) => (
        <li {...row}>
          <Row dialog={d} />
        </li>
      )}
    </VirtualRows>
  );
}

/** RequestsRow opens the message requests and group invitations. Its badge turns gray once all are read. */
function RequestsRow({ count, show }: { count: number; show: () => void }) {
  const hasNews = invitations.value.length > 0 || requests.value.some(isUnread);
  return (
    <div class="dialogs requests-row">
      <button class="archived" onClick={show}>
        <Icon name="letter" />
        <span class="grow">{t.requests}</span>
        <span class={hasNews ? 'badge' : 'badge quiet'}>{formatNumber(count)}</span>
      </button>
    </div>
  );
}

function FolderTab({ folder, selected, select }: { folder: ChatFolder; selected: boolean; select: () => void }) {
  return (
    <button class="truncate" aria-pressed={selected} onClick={select}>
      {folder.name}
      <UnreadChats among={chatsIn(folder)} />
    </button>
  );
}

/** UnreadChats shows the number of unread chats. The badge is gray if all of them are muted. */
function UnreadChats({ among }: { among: readonly Dialog[] }) {
  const unread = among.filter(hasUnread);
  if (!unread.length) return null;
  return (
    <span class={`badge${unread.every((d) => isMuted(d)) ? ' quiet' : ''}`}>
      {formatNumber(unread.length)}
      <span class="sr"> {t.unreadWord}</span>
    </span>
  );
}

/** named returns the chats whose titles match the search text. It works offline. */
function named(): Dialog[] {
  const words = wordsOf(searchText.value);
  return filtered.value ? [] : [...chats.value, ...archived.value].filter((d) => hasAll(titleOf(d), words));
}

/**
 * SearchField is the search box. Enter opens the first matching chat, or focuses the results if no chat
 * matches.
 */
function SearchField({ first }: { first?: Dialog }) {
  useEffect(() => {
    if (!showsResults.value && document.activeElement?.id !== 'search') endSearch();
  }, [route.value]);
  const keys = (e: KeyboardEvent) => {
    const enter = e.key === 'Enter' && showsResults.value;
    const opens = enter && first;
    focusList(e, enter && !opens);
    if (opens) navigate(toChat(first.conversation_id!));
    if (opens || (e.key === 'Escape' && showsResults.value)) e.preventDefault();
    if (opens || e.key === 'Escape') endSearch();
  };
  const start = () => {
    searching.value = true;
  };
  return (
    <div class="search-box" role="search">
      <label class="field">
        <Icon name="search" small />
        <input
          type="search"
          id="search"
          autocomplete="off"
          maxLength={256}
          placeholder={filters.value.within ? t.searchHere : t.search}
          aria-label={t.searchChats}
          value={searchText.value}
          onFocus={start}
          onClick={start}
          onInput={(e) => {
            start();
            setSearchText(e.currentTarget.value);
          }}
          onKeyDown={keys}
        />
        {!searching.value && <kbd class="tiny">{/Mac|iPhone/.test(navigator.userAgent) ? '⌘K' : 'Ctrl K'}</kbd>}
      </label>
      {searching.value && (
        <button class="icon" aria-label={t.endSearch} onClick={endSearch}>
          <Icon name="x" />
        </button>
      )}
    </div>
  );
}

/** openNewChat opens the "New chat" sheet. */
export const openNewChat = async () => openSheet((await import('../groups/new.tsx')).NewChat);

function EmptyList({ some }: { some: boolean }) {
  if (!some) return hasSynced() && !hasUnavailableChats.value && chatListPlaceholders.first();
  return (
    <div class="empty-state grow">
      <Icon name="chats" />
      <h2>{t.nothingFound}</h2>
    </div>
  );
}

export function Row({ dialog: d }: { dialog: Dialog }) {
  const here = useComputed(() => route.value.at === 'chat' && route.value.conversation === d.conversation_id).value; // Computed, so that switching chats rerenders only two rows.
  const { unread = 0, mentions = 0 } = d.state ?? {};
  const threads = unreadThreads(d.conversation_id!);
  const quiet = isMuted(d);
  const last = d.state?.last as Message | undefined;
  const readThrough = useReadThrough(d, last, false);
  const sending = pending('Messages.Send', d.conversation_id!).length > 0;
  return (
    <a
      href={(here ? toChat : toChatAsLeft)(d.conversation_id!)}
      aria-current={here ? 'true' : undefined}
      data-item
      tabIndex={-1}
      onClick={here ? focusComposer : undefined}
      onContextMenu={(e) => openChatMenu(e, d)}
      onKeyDown={(e) => {
        if (e.key === 'm') openChatMenu(e, d);
      }}
    >
      <ChatAvatar dialog={d} />
      <span class="two-line">
        <span>
          {hasPosts(d) && <Icon name="megaphone" small />}
          <Lock dialog={d} />
          <b class="name truncate" dir="auto">
            {titleOf(d)}
          </b>
          {d.peer && <UserBadge of={person(d.peer)} />}
          {isService(d) && <UserBadge of={{ mark: 'VERIFIED' }} />}
          {quiet && (
            <>
              <Icon name="quiet" small />
              <span class="sr">{t.muted}</span>
            </>
          )}
          {last && (
            <time>
              {!sending && <Ticks read={wasRead(d, last, readThrough)} />}
              {formatShortTime(sending ? sendTimes.value.get(d.conversation_id)! : last.at)}
            </time>
          )}
        </span>
        <span>
          <PreviewLine dialog={d} last={last} here={here} />
          {threads.length > 0 && (
            <span
              class={quiet ? 'badge quiet' : 'badge'}
              role="img"
              title={t.unreadThreads(threads.length)}
              aria-label={t.unreadThreads(threads.length)}
            >
              <Icon name="thread" small />
            </span>
          )}
          {(mentions > 0 || threads.some((notice) => notice.why === 'MENTIONED')) && (
            <span class="badge" role="img" title={t.mentioned} aria-label={t.mentioned}>
              @
            </span>
          )}
          {unread > 0 ? (
            <span class={`badge${quiet ? ' quiet' : ''}`}>
              {formatNumber(unread)}
              <span class="sr"> {t.unreadWord}</span>
            </span>
          ) : d.settings?.unread_mark ? (
            <span class="badge dot">
              <span class="sr">{t.unreadWord}</span>
            </span>
          ) : d.settings?.pinned ? (
            <Icon name="pin" small />
          ) : null}
        </span>
      </span>
    </a>
  );
}

/** PreviewLine is the second line of a chat row: the typing indicator, the draft or the last message. */
function PreviewLine({ dialog: d, last, here }: { dialog: Dialog; last?: Message; here: boolean }) {
  const typing = typingIn(d.conversation_id!);
  const draft = !here && d.settings?.draft?.text; // The open chat shows its draft in the composer.
  const sending = pending('Messages.Send', d.conversation_id!).at(-1);
  const by =
    last?.by === me.value
      ? t.you
      : last?.by && !d.peer && !hasPosts(d) && !person(last.by).gone
        ? nameOf(person(last.by)).split(' ')[0]
        : last && importedName(last)?.replace(/(?<=\p{L}) .*/u, '');
  const line = (label: ComponentChildren, text: ComponentChildren) => (
    <span class="subtitle labeled">
      {label}
      <span class="truncate" dir="auto">
        {text}
      </span>
    </span>
  );
  if (typing.length) {
    const names = typing.map((id) => nameOf(person(id)).split(' ')[0]!);
    return line('', <span class="typing-status">{d.peer ? t.typing : t.areTyping(names)}</span>);
  }
  if (!here && recordingIn(d.conversation_id!).value) return line(<span class="unsent">{t.draft} </span>, t.voice);
  if (draft) return line(<span class="unsent">{t.draft} </span>, <IsolatedText text={truncate(draft)} />);
  if (sending)
    return line(
      sending.error && !mayBeSent(sending) ? <span class="unsent">{t.unsent} </span> : <span>{t.you}: </span>,
      <PreviewText message={{ content: sending.request.content }} />,
    );
  if (!last) return line('', <span class="faint">{t.nothingSaid}</span>);
  return line(
    by && !isSaved(d) && (
      <b>
        <bdi>{last.body.imported ? t.importedName(by) : by}</bdi>:{' '}
      </b>
    ),
    missedCallFrom(d, last.by, last.body.content?.call) ? t.missedCall : <PreviewText message={last.body} />,
  );
}
