// The app's frame: banners, the navigation rail and the current route's screen.

import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { closeCode, connected } from '../api/socket.ts';
import { StatusBanner, Toast } from '../components/banner.tsx';
import { language } from '../i18n/index.ts';
import { route, type Route } from '../route.ts';
import { banners, overlays, screens, type Screen } from '../slots/shell.ts';
import { showUnreadCount } from '../store/branding.ts';
import { me } from '../store/state.ts';
import { unread } from '../store/tribe-activity.ts';
import { Lazy } from '../ui/lazy.tsx';
import { Menu } from '../ui/menu.tsx';
import { SheetHost } from '../ui/sheet.tsx';
import { ChatsScreen } from './chats-screen.tsx';
import { NavRail } from './nav-rail.tsx';

export function App(): VNode {
  const at = route.value;
  useEffect(() => showUnreadCount(unread.value), [unread.value]);
  if (!me.value || (closeCode.value && !connected.value))
    return <Lazy load={() => import('../identity/accounts/sign-in.tsx')} name="SignIn" />;
  const { view, tab, layout = 'chat' } = screenFor(at);
  return (
    <>
      <StatusBanner />
      {banners.render()}
      <div class={`frame ${layout}${opensDetail(at) ? ' detail-open' : ''}`} key={language.value}>
        <NavRail currentTab={tab} />
        <main>{view}</main>
      </div>
      <Menu />
      <SheetHost />
      {overlays.render(at)}
      <Toast />
    </>
  );
}

function screenFor(at: Route): Screen {
  if (at.at === 'settings')
    return {
      view: <Lazy load={() => import('./settings/settings.tsx')} name="Settings" />,
      tab: 'settings',
      layout: 'settings',
    };
  return screens.first(at) ?? { view: <ChatsScreen />, tab: 'chats' };
}

/** opensDetail reports whether a phone shows the main pane instead of the list. */
const opensDetail = (at: Route): boolean =>
  ['chat', 'public', 'invite'].includes(at.at) || Boolean(('page' in at && at.page) || ('who' in at && at.who));
