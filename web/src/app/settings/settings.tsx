// The settings screen: a menu beside the selected page. Phones show one pane at a time.

import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { PersonAvatar } from '../../ui/avatar.tsx';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { moveFocus } from '../../ui/keyboard.ts';
import { route, toSettings } from '../../route.ts';
import { me, nameOf, person } from '../../store/state.ts';
import { formatBytes, language, languages, formatNumber, t } from '../../i18n/index.ts';
import { theme } from '../../ui/appearance.ts';
import { fetchDevices, devices, Devices } from '../../identity/accounts/devices.tsx';
import { Appearance, Language } from './display.tsx';
import { ProfileHeader } from '../../users/people/person.tsx';
import { Profile } from '../../users/profiles/profile.tsx';
import { Shortcuts } from './shortcuts.tsx';
import { estimateStorage, storageUsage, StorageSettings } from './storage.tsx';
import { signOut } from '../../identity/accounts/sign-out.tsx';
import { settingsLinks, settingsPages, type SettingsPage } from '../../slots/settings.ts';
import { usersMay } from '../../store/message-limits.ts';

const privacy = () => import('./privacy.tsx');
const notifications = () => import('./notifications.tsx');

type OwnPage = Omit<SettingsPage, 'name' | 'title' | 'icon' | 'view'>;

function page(name: keyof typeof t.settingsPages, icon: IconName, view: VNode, more?: OwnPage): SettingsPage {
  return { name, title: t.settingsPages[name], icon, view, ...more };
}

/** listPages returns the pages in menu order. The first is the profile, which has its own row above the menu. */
const listPages = (): SettingsPage[] => [
  page('profile', 'people', <Profile />, {
    aside: usersMay('change_profiles') ? <OwnCard /> : undefined,
    isHidden: true,
  }),
  page('account', 'at', <Lazy load={() => import('../../identity/legal/account.tsx')} name="AccountSettings" />),
  page('notifications', 'bell', <Lazy load={notifications} name="Notifications" />, {
    aside: <Lazy load={notifications} name="NotificationPreview" quiet />,
  }),
  page('privacy', 'eye', <Lazy load={privacy} name="Privacy" />, {
    aside: <Lazy load={privacy} name="ProfilePreview" />,
  }),
  page('security', 'key', <Lazy load={() => import('../../identity/accounts/security.tsx')} name="Security" />),
  ...settingsPages.security.all(),
  page('devices', 'laptop', <Devices />, { value: devices.value && formatNumber(devices.value.length) }),
  page('appearance', 'contrast', <Appearance />, { value: t.themes[theme.value] }),
  page('language', 'globe', <Language />, { value: languages[language.value] }),
  ...settingsPages.subscription.all(),
  page('storage', 'box', <StorageSettings />, { value: storageUsage.value ? formatBytes(storageUsage.value) : '' }),
  page('keys', 'keyboard', <Shortcuts />),
  ...settingsPages.tools.all(),
  page('invite', 'share', <Lazy load={() => import('../../users/people/invite-friends.tsx')} name="InviteFriends" />, {
    isHidden: !usersMay('create_chats'),
  }),
  ...settingsPages.support.all(),
  page('terms', 'lock', <Lazy load={() => import('../../identity/legal/terms.tsx')} name="Terms" />),
];

export function Settings() {
  const at = route.value.at === 'settings' ? route.value.page : '';
  const pages = listPages();
  const current = pages.find((p) => p.name === at) ?? pages[0]!;
  useEffect(() => {
    void fetchDevices();
    void estimateStorage();
  }, []);
  return (
    <>
      <aside class="side" aria-label={t.settings}>
        <header class="bar">
          <h1 class="grow">{t.settings}</h1>
        </header>
        <OwnProfileRow open={at === 'profile' || !at} />
        <nav class="menu scroll" aria-label={t.allSettings} onKeyDown={moveFocus}>
          {settingsLinks.render()}
          {pages
            .filter((p) => !p.isHidden)
            .map((p) => (
              <a
                key={p.name}
                class={p.name === 'keys' ? 'keyboard-only' : undefined}
                href={toSettings(p.name)}
                aria-current={p === current ? 'page' : undefined}
                data-item
              >
                <Icon name={p.icon} />
                <span class="grow truncate">{p.title}</span>
                <span class="small faint">{p.value}</span>
                {p.badge ? (
                  <span class="badge">
                    {formatNumber(p.badge)}
                    <span class="sr"> {t.unreadWord}</span>
                  </span>
                ) : null}
              </a>
            ))}
          <button data-item onClick={signOut}>
            <Icon name="out" />
            {t.signOut}
          </button>
        </nav>
      </aside>
      <div class="page scroll" key={current.name}>
        <div class="sheet">
          <h1>
            <a class="icon up" href={toSettings()} aria-label={t.backToSettings}>
              <Icon name="back" />
            </a>
            {current.title}
          </h1>
          {current.view}
        </div>
        {current.aside}
      </div>
    </>
  );
}

function OwnProfileRow({ open }: { open: boolean }) {
  const p = person(me.value);
  return (
    <a class="self" href={toSettings('profile')} aria-current={open ? 'page' : undefined}>
      <PersonAvatar id={me.value} size={52} />
      <span class="grow">
        <b class="truncate" dir="auto">
          {nameOf(p)}
        </b>
        <span class="small soft">{p.username ? `@${p.username}` : t.settingsPages.profile}</span>
      </span>
      <Icon name="next" small />
    </a>
  );
}

/** OwnCard previews the user's profile as other users see it. */
function OwnCard() {
  return (
    <aside class="preview-pane" aria-label={t.howYouLook}>
      <h2>{t.howYouLook}</h2>
      <div class="card">
        <ProfileHeader person={person(me.value)} />
      </div>
    </aside>
  );
}
