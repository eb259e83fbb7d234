// The chat screen: header, pinned message, history, typing indicator and composer.

import { useEffect } from 'preact/hooks';
import type { VNode } from 'preact';
import { connected } from '../../api/socket.ts';
import { deviceState, isRefused, isSecret } from '../../store/encryption.ts';
import { isReadOnlySecret } from '../../store/message-limits.ts';
import { isService, type Dialog } from '../../store/dialog.ts';
import { isEncrypted } from '../../store/encrypted.ts';
import { person } from '../../store/state.ts';
import { titleOf } from '../../store/titles.ts';
import { openChatMenu } from '../../chats/dialogs/open-menu.ts';
import { markUnread } from '../../store/chat-settings.ts';
import { useOnMap } from '../../chats/groups/on-map.ts';
import { memberCountLabel, useOnlineCount } from '../../chats/groups/presence.ts';
import { ChatAvatar } from '../../ui/avatar.tsx';
import { Icon } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { UserBadge } from '../../ui/badge.tsx';
import { presenceLabel } from '../../store/presence.ts';
import { route, toChat } from '../../route.ts';
import { useLimitedIn } from '../../store/sanctions.ts';
import { chatSearch, openChatSearch } from '../../store/chat-search.ts';
import { showsResults } from '../../store/search.ts';
import { formatDuration, t } from '../../i18n/index.ts';
import { may } from '../../store/permissions.ts';
import { isTimerLonger, useAutoDelete } from '../../components/autodelete.ts';
import { selectedIn } from '../../messaging/messages/selection.ts';
import { Composer } from '../../messaging/messages/composer.tsx';
import { History } from '../../messaging/messages/history.tsx';
import { fetchScheduled, countScheduled, scheduledIn } from '../../messaging/messages/schedule.ts';
import { PinnedBar } from '../../messaging/messages/pins.tsx';
import { composesInThread, ThreadsBar } from '../../messaging/messages/thread-link.tsx';
import { TypingIndicator } from '../../messaging/messages/typing.tsx';
import { draftIn } from '../../store/drafts.ts';
import { unsentDrafts } from '../../store/unsent-drafts.ts';
import { Lock } from '../../components/lock.tsx';
import {
  chatBars,
  chatButtons,
  chatNotices,
  composerNotices,
  composerReplacements,
  limitedNotices,
} from '../../slots/chat.ts';

export function Conversation({ dialog: d, seq }: { dialog: Dialog; seq?: number }) {
  const title = titleOf(d);
  const conversation = d.conversation_id!;
  const chosen = selectedIn(conversation);
  const seconds = useAutoDelete(conversation).value;
  const placed = useOnMap(d);
  const encrypted = isEncrypted(conversation);
  const hasEnded = isReadOnlySecret(conversation) || isRefused(conversation);
  const unusable = encrypted && (['locked', 'unavailable'].includes(deviceState.value) || hasEnded);
  const openThread = route.value.at === 'chat' ? route.value.thread : undefined;
  useOnlineCount(d);
  useEffect(() => markUnread(d, false), []);
  return (
    <section class={chosen ? 'main-pane choosing' : 'main-pane'} aria-label={title}>
      <header class="bar">
        <a class="icon up" href="#/" aria-label={t.backToChats}>
          <Icon name="back" />
        </a>
        <a class="title grow" href={toChat(conversation, 'details')}>
          <ChatAvatar dialog={d} size={38} />
          <span class="grow">
            <h1 class="headline">
              <Lock dialog={d} />
              <span class="truncate" dir="auto">
                {title}
              </span>
              {d.peer && <UserBadge of={person(d.peer)} />}
              {isService(d) && <UserBadge of={{ mark: 'VERIFIED' }} />}
            </h1>
            <p class="small soft truncate">{about(d)}</p>
          </span>
        </a>
        {chatButtons.render(d)}
        <button
          class="icon"
          aria-label={t.searchHere}
          aria-keyshortcuts="Control+F Meta+F"
          onClick={() => openChatSearch(conversation)}
        >
          <Icon name="search" />
        </button>
        <button class="icon" aria-label={t.more} aria-haspopup="menu" onClick={(e) => openChatMenu(e, d)}>
          <Icon name="more" />
        </button>
      </header>
      <Search conversation={conversation} seq={seq} />
      {chatBars.render(d)}
      {!encrypted && <PinnedBar conversation={conversation} />}
      <ThreadsBar chat={conversation} open={openThread} />
      {d.info?.username && (
        <p class="chat-notice small soft" role="status">
          <Icon name="globe" small />
          {t.isPublic}
        </p>
      )}
      {placed && (
        <p class="chat-notice small" role="status">
          <Icon name="warn" small />
          {t.isOnMap}
        </p>
      )}
      {d.info?.type === 'GROUP' && !d.info.large && (
        <Lazy
          load={() => import('../../chats/groups/blocked-notice.tsx')}
          name="BlockedMemberNotice"
          props={{ dialog: d }}
          quiet
        />
      )}
      {d.info?.protected && (
        <p class="chat-notice small soft">
          <Icon name="lock" small />
          {t.isProtected}
        </p>
      )}
      {seconds && !isSecret(conversation) ? (
        <p class="chat-notice small soft" aria-live="polite">
          <Icon name="hourglass" small />
          {t.deletesAfter(formatDuration(seconds))}
        </p>
      ) : null}
      {chatNotices.render(d)}
      <History key={conversation} dialog={d} seq={seq} />
      <TypingIndicator conversation={conversation}>
        {!encrypted && <ScheduledButton conversation={conversation} />}
      </TypingIndicator>
      {d.side && <Lazy load={side} name="RequestBar" props={{ dialog: d }} />}
      {!d.side && d.state?.request_pending && (
        <Lazy load={side} name="SentRequestNotice" props={{ left: d.state.request_messages_left ?? 0 }} quiet />
      )}
      {seconds !== undefined && isTimerLonger(conversation, seconds) && hasComposer(d) && !isSecret(conversation) && (
        <Lazy
          load={() => import('../../messaging/messages/timer-notice.tsx')}
          name="TimerNotice"
          props={{ conversation, seconds }}
          quiet
        />
      )}
      {composerNotices.render(d)}
      {unsentDrafts.value.has(conversation) && (
        <Lazy load={unsentText} name="UnsentDraft" props={{ conversation }} quiet />
      )}
      {!hasComposer(d) && draftIn(conversation).text && (
        <Lazy load={unsentText} name="BlockedDraft" props={{ conversation }} quiet />
      )}
      {chosen ? (
        <Lazy
          load={() => import('../../messaging/messages/selection-bar.tsx')}
          name="SelectionBar"
          props={{ dialog: d, messages: chosen }}
        />
      ) : d.side === 'CLOSED' ||
        unusable ||
        composesInThread(conversation).value ||
        (isSecret(conversation) && person(d.peer!).blocked) ? null : d.peer && person(d.peer).gone ? (
        <p class="closed small soft">{t.deletedAccount}</p>
      ) : (
        (composerReplacements.first(d) ?? <ComposerOrReason dialog={d} />)
      )}
    </section>
  );
}

/** Search renders the chat's search bar, or else marks the words of the chat list's search. */
function Search(props: { conversation: number; seq?: number }) {
  const load = () => import('../../messaging/messages/search-bar.tsx');
  if (chatSearch(props.conversation).value) return <Lazy load={load} name="ChatSearchBar" props={props} quiet />;
  return showsResults.value ? <Lazy load={load} name="ListSearchMarks" props={props} quiet /> : null;
}

/** ComposerOrReason renders the composer, or the reason why the user may not write. */
function ComposerOrReason({ dialog: d }: { dialog: Dialog }): VNode {
  if (may(d, 'send')) return <ComposerUnlessLimited key={d.conversation_id} dialog={d} />;
  if (d.info?.custom_rights)
    return (
      <Lazy
        load={() => import('../../chats/groups/restriction.tsx')}
        name="RestrictionNotice"
        props={{ dialog: d }}
        quiet
      />
    );
  return <p class="closed small soft">{t.onlyAdmins}</p>;
}

function ComposerUnlessLimited({ dialog: d }: { dialog: Dialog }) {
  const limited = useLimitedIn(d.conversation_id!, d.peer ? d.state?.last?.seq : undefined);
  return (limited && limitedNotices.first()) || <Composer dialog={d} />;
}

const hasComposer = (d: Dialog) => may(d, 'send') && !(d.peer && person(d.peer).gone);

const unsentText = () => import('../../components/unsent-text.tsx');

/** Loads the action bar for message requests and blocked chats. */
const side = () => import('../../users/people/request-bar.tsx');

/** about returns the header subtitle: the peer's presence or the member count. */
const about = (d: Dialog) => (d.peer ? presenceLabel(person(d.peer)) : memberCountLabel(d));

/** ScheduledButton shows the number of scheduled messages and opens their list. */
function ScheduledButton({ conversation }: { conversation: number }) {
  useEffect(() => {
    if (connected.value) void fetchScheduled(conversation).catch(() => {});
  }, [conversation, connected.value]);
  const n = countScheduled(conversation);
  if (!n) return null;
  const refused = scheduledIn(conversation).filter((item) => item.refused).length;
  return (
    <button
      class="value"
      onClick={async () => (await import('../../messaging/messages/scheduled.tsx')).showScheduled(conversation)}
    >
      <Icon name="clock" small />
      {refused ? `${t.unsent} ${refused}` : t.scheduled(n)}
    </button>
  );
}
