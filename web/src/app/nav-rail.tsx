// The navigation rail. On a phone, it is the tab bar.

import type { VNode } from 'preact';
import { NavTab } from '../components/nav-tab.tsx';
import { t } from '../i18n/index.ts';
import { toLastChat, toSettings } from '../route.ts';
import { settingsBadges, tabs } from '../slots/shell.ts';
import { appName } from '../store/branding.ts';
import { invitations } from '../store/invitations.ts';
import { me, nameOf, person } from '../store/state.ts';
import { unread } from '../store/tribe-activity.ts';
import { PersonAvatar } from '../ui/avatar.tsx';
import { Logo } from '../ui/icons.tsx';

export function NavRail({ currentTab }: { currentTab: string }): VNode {
  const inChats = currentTab === 'chats';
  return (
    <nav class="rail" aria-label={appName}>
      <a href="#/" class="home" aria-label={appName}>
        <Logo />
      </a>
      <NavTab
        href={inChats ? '#/' : toLastChat()}
        icon="chats"
        title={t.chats}
        isCurrent={inChats}
        badge={unread.value + invitations.value.length}
      />
      {tabs.render(currentTab)}
      <span class="rest" />
      <NavTab
        href={toSettings()}
        icon="settings"
        title={t.settings}
        isCurrent={currentTab === 'settings'}
        badge={settingsBadges.all().reduce((sum, count) => sum + count, 0)}
      />
      <a class="me" href={toSettings('profile')} aria-label={t.yourProfile(nameOf(person(me.value)))}>
        <PersonAvatar id={me.value} size={36} presence />
      </a>
    </nav>
  );
}
