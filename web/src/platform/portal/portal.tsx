// The developer portal's layout and routing.

import { render, type ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import { session } from '../../api/session.ts';
import { closeCode, connected } from '../../api/socket.ts';
import type { AppItem, AppPlan, ListAppsResponse } from '@kith/sdk/types';
import { Toast } from '../../components/banner.tsx';
import { unreadCases } from '../../moderation/cases/state.ts';
import { language, t } from '../../i18n/index.ts';
import { navigate } from '../../route.ts';
import { me } from '../../store/state.ts';
import { startSession } from '../../identity/accounts/start-session.ts';
import { guardFirstClick } from '../../ui/clickjacking.ts';
import { Icon, Logo, type IconName } from '../../ui/icons.tsx';
import { Lazy } from '../../ui/lazy.tsx';
import { SheetHost } from '../../ui/sheet.tsx';
import { Account, Landing, Onboarding, signOut } from './account.tsx';
import { AppList } from './apps.tsx';
import { Billing } from './billing.tsx';
import { Callbacks } from './callbacks.tsx';
import { PageHeader, Warning } from './components.tsx';
import { Keys } from './keys.tsx';
import { QuickStart } from './quick-start.tsx';
import { AppSettings } from './settings.tsx';
import { formatLongDate, path, toApp, useMethod, type AppPageProps } from './state.ts';
import { strings } from './strings.ts';
import { QuotaWarnings, Usage } from './usage.tsx';
import './portal.css';

const appPages: { name: keyof typeof strings.pages; icon: IconName; Page: ComponentType<AppPageProps> }[] = [
  { name: 'start', icon: 'code', Page: QuickStart },
  { name: 'usage', icon: 'activity', Page: Usage },
  { name: 'keys', icon: 'key', Page: Keys },
  { name: 'callbacks', icon: 'hook', Page: Callbacks },
  { name: 'plan', icon: 'star', Page: Billing },
  { name: 'settings', icon: 'settings', Page: AppSettings },
];

const currentAppPage = () => appPages.find(({ name }) => name === path.value[2]) ?? appPages[0]!;

export async function startPortal() {
  const current = session();
  if (current) await startSession();
  render(<Portal />, document.getElementById('kith')!);
  guardFirstClick(location.hash.length > 2);
}

function Portal() {
  if (!me.value || (closeCode.value && !connected.value)) return <Landing key={language.value} />;
  return (
    <>
      <Dashboard key={language.value} />
      <SheetHost />
      <Toast />
    </>
  );
}

function Dashboard() {
  const { data, error } = useMethod('Apps.List', {});
  if (data && !data.developer) return <Onboarding />;
  if (!data && !error) return null;
  const [section, name] = path.value;
  const app = section === 'apps' ? data?.apps?.find((a) => a.app === name) : undefined;
  return (
    <div class="portal">
      <Sidebar apps={data?.apps ?? []} app={app} />
      <main class="scroll" key={path.value.join('/')}>
        <div class="portal-page">
          <Warning text={error} />
          {data && (app ? <AppPage app={app} plans={data.plans ?? []} /> : <Section list={data} />)}
        </div>
      </main>
    </div>
  );
}

function Section({ list }: { list: ListAppsResponse }) {
  if (path.value[0] === 'settings') return <Account developer={list.developer!} />;
  if (path.value[0] !== 'support') return <AppList {...list} />;
  return (
    <>
      <PageHeader title={strings.support} />
      <Lazy load={() => import('../../moderation/help/help.tsx')} name="Help" />
    </>
  );
}

function AppPage({ app, plans }: { app: AppItem; plans: AppPlan[] }) {
  const usage = useMethod('Apps.Usage', { app: app.app });
  const { Page } = currentAppPage();
  return (
    <>
      {app.suspended && <Warning text={strings.suspendedUntil(formatLongDate(app.delete_at))} />}
      {app.billing === 'PAST_DUE' && <Warning text={strings.pastDue} />}
      <QuotaWarnings app={app} plans={plans} usage={usage} />
      <Page app={app} plans={plans} usage={usage} />
    </>
  );
}

interface NavLinkProps {
  href: string;
  icon: IconName;
  name: string;
  current: boolean;
  unread?: number;
}

const NavLink = ({ href, icon, name, current, unread = 0 }: NavLinkProps) => (
  <a href={href} aria-current={current ? 'page' : undefined}>
    <Icon name={icon} />
    <span class="grow">{name}</span>
    {unread > 0 && (
      <span class="badge">
        {unread}
        <span class="sr"> {t.unreadWord}</span>
      </span>
    )}
  </a>
);

function Sidebar({ apps, app }: { apps: AppItem[]; app?: AppItem }) {
  const [section] = path.value;
  const page = currentAppPage().name;
  useEffect(() => {
    document.querySelector('nav [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [path.value]);
  return (
    <nav class="side" aria-label={strings.title}>
      <a class="bar" href="#/">
        <Logo />
        <b>{strings.title}</b>
      </a>
      {app && (
        <label class="field">
          <select
            aria-label={strings.app}
            value={app.app}
            onChange={(e) => navigate(toApp({ app: e.currentTarget.value }, page))}
          >
            {apps.map((a) => (
              <option key={a.app}>{a.app}</option>
            ))}
          </select>
        </label>
      )}
      <div class="menu scroll">
        {app &&
          appPages.map(({ name, icon }) => (
            <NavLink
              key={name}
              href={toApp(app, name)}
              icon={icon}
              name={strings.pages[name]}
              current={name === page}
            />
          ))}
        {app && <hr />}
        <NavLink
          href="#/"
          icon="box"
          name={strings.apps}
          current={!app && section !== 'support' && section !== 'settings'}
        />
        <NavLink
          href="#/support"
          icon="chats"
          name={strings.support}
          current={section === 'support'}
          unread={unreadCases.value}
        />
        <NavLink href="#/settings" icon="shield" name={strings.account} current={section === 'settings'} />
        <a href="/docs/tenants#use-the-developer-portal" target="_blank" rel="noopener">
          <Icon name="file" />
          {strings.documentation}
        </a>
        <button onClick={signOut}>
          <Icon name="out" />
          {t.signOut}
        </button>
      </div>
    </nav>
  );
}
