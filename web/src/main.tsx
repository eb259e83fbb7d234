// App entry point: loads the language, restores the session and renders the current route.

import { computed, effect } from '@preact/signals';
import { render } from 'preact';
import { useEffect } from 'preact/hooks';
import './ui/kith.css';
import './store/credentials.ts';
import { closeCode, connected } from './api/socket.ts';
import { adoptSession, inPortal, replacesSession, session, consumeSignInLink } from './api/session.ts';
import { callsLoaded } from './messaging/calls/entry.ts';
import { unreadCases } from './moderation/cases/state.ts';
import { reminderDue } from './messaging/catchup/entry.ts';
import { startDiagnostics } from './identity/diagnostics/entry.ts';
import { ignoreImeKeys } from './ui/ime.ts';
import { handleShortcut } from './shortcuts.ts';
import { Chats } from './chats/dialogs/list.tsx';
import { invitations } from './store/invitations.ts';
import { ownShares } from './location/live/state.ts';
import { PersonAvatar } from './ui/avatar.tsx';
import { listenForLongPress } from './ui/long-press.ts';
import { Icon, Logo } from './ui/icons.tsx';
import { closeMenu, Menu } from './ui/menu.tsx';
import { Lazy } from './ui/lazy.tsx';
import { guardDoubleTaps } from './ui/double-tap.ts';
import { closeSheetOnBack, SheetHost } from './ui/sheet.tsx';
import { unlockAudio } from './ui/tones.ts';
import { hasPlayed } from './store/playback.ts';
import { ownSanctions } from './store/sanctions.ts';
import { StatusBanner, Toast } from './components/banner.tsx';
import { guardFirstClick } from './ui/clickjacking.ts';
import { Conversation } from './app/conversation/conversation.tsx';
import { loadFormerChat } from './e2ee/encryption/feature.tsx';
import { nearby, nearbyEnabled } from './store/nearby.ts';
import './store/requesters.ts';
import { followRequests } from './store/follows.ts';
import { unreadPersonNotices } from './store/person-notices.ts';
import { incomingFriendRequests } from './store/pending-friends.ts';
import './ui/appearance.ts';
import './identity/legal/export-state.ts';
import {
  readRoute,
  route,
  toAsk,
  toLastChat,
  toLastTribe,
  toNearby,
  toPerson,
  toSettings,
  toThread,
  toTribe,
} from './route.ts';
import { isAssistant, isMuted } from './store/dialog.ts';
import { dialogs, me, nameOf, person, tribes } from './store/state.ts';
import { startSession } from './identity/accounts/start-session.ts';
import { language, formatNumber, preferredLanguage, setLanguage, t } from './i18n/index.ts';
import { unread, unreadNotices } from './store/tribe-activity.ts';
import { appName, showUnreadCount } from './store/branding.ts';
import { hasAskTab, hasTribesTab } from './store/features.ts';
import { hasImport } from './store/imports.ts';
import { loadImportSheet } from './messaging/imports/entry.ts';
import { hasThreads } from './store/threads.ts';
import { trackActivePane } from './ui/keyboard.ts';

/** True once the server reports that Nearby is disabled. The Nearby route then shows the chat list. */
const unoffered = computed(() => Boolean(nearby.value) && !nearbyEnabled.value);

function App() {
  const at = route.value;
  const near = at.at === 'nearby' && !unoffered.value;
  useEffect(() => showUnreadCount(unread.value), [unread.value]);
  if (!me.value || (closeCode.value && !connected.value))
    return <Lazy load={() => import('./identity/accounts/sign-in.tsx')} name="SignIn" />;
  return (
    <>
      <StatusBanner />
      {callsLoaded.value && <Lazy load={() => import('./messaging/calls/ui/host.tsx')} name="CallHost" quiet />}
      {hasPlayed.value && <Lazy load={() => import('./messaging/files/player-bar.tsx')} name="PlayerBar" quiet />}
      {ownSanctions.value[0] && (
        <Lazy load={() => import('./moderation/sanctions/notice.tsx')} name="SanctionNotice" quiet />
      )}
      {ownShares.value.live?.length ? (
        <Lazy load={() => import('./location/live/banner.tsx')} name="LiveBanner" quiet />
      ) : null}
      {hasImport.value && <Lazy load={loadImportSheet} name="ImportBanner" quiet />}
      {reminderDue.value && (
        <Lazy load={() => import('./messaging/catchup/reminders.tsx')} name="ReminderBanner" quiet />
      )}
      <div
        class={`frame ${at.at === 'settings' ? 'settings' : near ? 'wide' : at.at === 'ask' ? 'wide assistant-section' : at.at === 'tribes' ? 'tribes' : 'chat'}${at.at === 'chat' || at.at === 'public' || at.at === 'invite' || ('page' in at && at.page) || ('who' in at && at.who) ? ' detail-open' : ''}`}
        key={language.value}
      >
        <NavRail />
        <main>
          {at.at === 'settings' ? (
            <Lazy load={() => import('./app/settings/settings.tsx')} name="Settings" />
          ) : at.at === 'staff' ? (
            <Lazy load={() => import('./moderation/staff/area.tsx')} name="StaffArea" props={at} />
          ) : at.at === 'people' ? (
            <Lazy load={() => import('./users/people/people.tsx')} name="People" />
          ) : at.at === 'tribes' ? (
            <Lazy load={() => import('./community/tribes/tribes.tsx')} name="Tribes" />
          ) : at.at === 'ask' ? (
            <Lazy load={() => import('./automation/assistant/section.tsx')} name="AskSection" />
          ) : near ? (
            <Lazy load={() => import('./location/nearby/nearby.tsx')} name="Nearby" />
          ) : (
            <>
              <Chats />
              <Chat />
              <ChatPanel />
            </>
          )}
        </main>
      </div>
      <Menu />
      <SheetHost />
      {at.at === 'chats' && at.stickers && (
        <Lazy
          load={() => import('./messaging/stickers/pack.tsx')}
          name="StickerPackLink"
          props={{ id: at.stickers }}
          quiet
        />
      )}
      {at.at === 'chats' && at.scanned && (
        <Lazy
          load={() => import('./e2ee/encryption/links.tsx')}
          name="EncryptionLink"
          props={{ path: at.scanned }}
          quiet
        />
      )}
      <Toast />
    </>
  );
}

function NavRail() {
  const at = 'tribe' in route.value ? 'tribes' : route.value.at;
  const pendingCount = incomingFriendRequests().length + followRequests.value.length + unreadPersonNotices.value;
  const waiting = unread.value + invitations.value.length;
  const inChats = at === 'chats' || at === 'chat' || at === 'public' || (at === 'ask' && !hasAskTab.value);
  const here = (is: boolean) => (is ? 'page' : undefined);
  return (
    <nav class="rail" aria-label={appName}>
      <a href="#/" class="home" aria-label={appName}>
        <Logo />
      </a>
      <a class="rail-link" href={inChats ? '#/' : toLastChat()} aria-current={here(inChats)}>
        <Icon name="chats" />
        <span>{t.chats}</span>
        {waiting > 0 && (
          <span class="badge">
            {formatNumber(waiting)}
            <span class="sr"> {t.unreadWord}</span>
          </span>
        )}
      </a>
      {hasTribesTab.value && (
        <a class="rail-link" href={at === 'tribes' ? toTribe() : toLastTribe()} aria-current={here(at === 'tribes')}>
          <Icon name="tribes" />
          <span>{t.tribes}</span>
          {(tribes.value.some((d) => d.state?.unread && !isMuted(d)) || unreadNotices() > 0) && (
            <span class="badge dot">
              <span class="sr"> {t.unreadWord}</span>
            </span>
          )}
        </a>
      )}
      <a class="rail-link" href={toPerson()} aria-current={here(at === 'people')}>
        <Icon name="people" />
        <span>{t.people}</span>
        {pendingCount > 0 && (
          <span class="badge">
            {formatNumber(pendingCount)}
            <span class="sr"> {unreadPersonNotices.value ? t.unreadWord : t.requests}</span>
          </span>
        )}
      </a>
      {hasAskTab.value && (
        <a class="rail-link" href={toAsk()} aria-current={here(at === 'ask')}>
          <Icon name="ask" />
          <span>{t.ask}</span>
        </a>
      )}
      {nearbyEnabled.value && (
        <a class="rail-link" href={toNearby} aria-current={here(at === 'nearby')}>
          <Icon name="nearby" />
          <span>{t.nearby}</span>
          {nearby.value?.area && (
            <span class="badge dot">
              <span class="sr"> {t.shownNearby}</span>
            </span>
          )}
        </a>
      )}
      <span class="rest" />
      <a class="rail-link" href={toSettings()} aria-current={here(at === 'settings' || at === 'staff')}>
        <Icon name="settings" />
        <span>{t.settings}</span>
        {unreadCases.value > 0 && (
          <span class="badge">
            {formatNumber(unreadCases.value)}
            <span class="sr"> {t.unreadWord}</span>
          </span>
        )}
      </a>
      <a class="me" href={toSettings('profile')} aria-label={t.yourProfile(nameOf(person(me.value)))}>
        <PersonAvatar id={me.value} size={36} presence />
      </a>
    </nav>
  );
}

function Chat() {
  const at = route.value;
  if (at.at === 'public')
    return <Lazy load={() => import('./chats/public/directory.tsx')} name="PublicRoute" props={at} />;
  if (at.at === 'invite')
    return <Lazy key={at.link} load={() => import('./users/start/invite.tsx')} name="InviteScreen" props={at} />;
  if (at.at === 'chat' && at.room)
    return <Lazy load={() => import('./chats/rooms/room.tsx')} name="Room" props={{ conversation: at.conversation }} />;
  const dialog = at.at === 'chat' && dialogs.value.get(at.conversation);
  if (at.at === 'chat' && (!dialog || (dialog.former && at.link)) && at.conversation > 0)
    return (
      <Lazy
        key={at.conversation}
        load={() => import('./chats/groups/join.tsx')}
        name="JoinScreen"
        props={{ conversation: at.conversation, link: at.link }}
      />
    );
  if (!dialog)
    return (
      <section class="main-pane empty">
        {dialogs.value.size > 0 && (
          <div class="empty-state grow">
            <Icon name="chats" />
            <h2>{t.chooseChat}</h2>
          </div>
        )}
      </section>
    );
  if (at.at === 'chat' && dialog.former)
    return <Lazy key={at.conversation} load={loadFormerChat} name="FormerChat" props={{ dialog, seq: at.seq }} />;
  if (at.at === 'chat' && (dialog.info?.type === 'TRIBE' || dialog.info?.page_of))
    return (
      <Lazy load={() => import('./community/tribes/page.tsx')} name="PageInChats" props={{ dialog, seq: at.seq }} />
    );
  if (at.at === 'chat' && isAssistant(dialog.peer))
    return (
      <Lazy
        key={dialog.peer}
        load={() => import('./automation/assistant/chat.tsx')}
        name="AssistantChat"
        props={{ id: dialog.peer!, seq: at.seq, up: '#/' }}
      />
    );
  return (
    <Conversation
      key={at.at === 'chat' && at.conversation}
      dialog={dialog}
      seq={at.at === 'chat' ? at.seq : undefined}
    />
  );
}

/** ChatPanel renders the side panel that the route names, if any. */
function ChatPanel() {
  const at = route.value;
  if (at.at !== 'chat') return null;
  if (at.thread)
    return (
      <Lazy
        key={`${at.conversation}/${at.thread}`}
        load={() => import('./messaging/threads/panel.tsx')}
        name="ThreadPanel"
        props={{ chat: at.conversation, seq: at.thread, reply: at.reply }}
      />
    );
  const dialog = dialogs.value.get(at.conversation);
  if (!dialog || dialog.former || dialog.info?.type === 'TRIBE') return null;
  const key = at.conversation;
  if (at.details)
    return <Lazy key={key} load={() => import('./app/conversation/details.tsx')} name="Details" props={{ dialog }} />;
  if (at.threads)
    return <Lazy key={key} load={() => import('./messaging/threads/list.tsx')} name="ThreadList" props={{ dialog }} />;
  if (at.files && dialog.side !== 'ASKED')
    return <Lazy key={key} load={() => import('./messaging/files/shared.tsx')} name="SharedFiles" props={{ dialog }} />;
  return null;
}

/**
 * followLink signs in with the token in the URL and reports whether it succeeded. Anyone can send a
 * sign-in link, so replacing an existing session requires confirmation.
 */
async function followLink(back?: string): Promise<boolean> {
  const next = consumeSignInLink(back);
  if (!next) return false;
  const asks = replacesSession(next);
  if (!asks && (await adoptSession(next))) return true;
  readRoute();
  void import('./identity/accounts/switch-account.ts').then((m) => (asks ? m.askToSwitch(next) : m.refuseLink()));
  return false;
}

/** Pushes and citations link to a thread as to a tribe's post, because they do not know the type of its chat. */
function redirectToThread() {
  if (route.value.at !== 'tribes') return;
  const [chat = 0, seq, , reply] = route.value.path.map(Number);
  if (seq && hasThreads(dialogs.value.get(chat))) location.replace(toThread(chat, seq, reply));
}

async function begin() {
  await setLanguage(preferredLanguage());
  if (inPortal) return (await import('./platform/portal/entry.ts')).startPortal();
  const linked = location.hash.length > 2;
  const signedIn = await followLink();
  if (session()) await startSession();
  render(<App />, document.getElementById('kith')!);
  startDiagnostics();
  guardFirstClick(linked && (!signedIn || route.value.at !== 'chats'));
}

ignoreImeKeys();
trackActivePane();
effect(redirectToThread);
listenForLongPress();
closeSheetOnBack();
guardDoubleTaps();
unlockAudio();
if (!inPortal) addEventListener('keydown', handleShortcut);
addEventListener('hashchange', async (event) => {
  closeMenu();
  if (await followLink(new URL(event.oldURL).hash)) location.reload(); // A sign-in link was opened in the running app.
});
void begin();
