// The operator console's entry point, routing and sidebar.

import { signal } from '@preact/signals';
import { render, type ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import '../../ui/kith.css';
import './console.css';
import { Icon, Logo, type IconName } from '../../ui/icons.tsx';
import { signIn, signOut, signInError, tenant, useEndpoint } from './api.ts';
import { Calls } from './calls.tsx';
import { Campaign, Campaigns } from './campaigns.tsx';
import { Cluster } from './cluster.tsx';
import { Conversation, Conversations, Live } from './conversations.tsx';
import { DeadLetters, Mailbox, Webhooks } from './deliveries.tsx';
import { Diagnostics } from './diagnostics.tsx';
import { Encryption } from './encryption.tsx';
import { Files } from './files.tsx';
import { formatDuration, report, type Report } from './metrics.ts';
import { Overview, span } from './overview.tsx';
import { Overlays, confirmation } from './components.tsx';
import { Configuration, Log } from './process.tsx';
import { Backups, Storage } from './storage.tsx';
import { Tenant, Tenants } from './tenants.tsx';
import { AuditLog } from './audit.tsx';
import { User, Users } from './users.tsx';

interface NavItem {
  path: string;
  name: string;
  icon: IconName;
  All?: ComponentType;
  One?: ComponentType<{ id: string }>;
  under?: string;
}

const places: NavItem[] = [
  { path: '', name: 'Overview', icon: 'activity' },
  { path: 'users', name: 'Users', icon: 'people', All: Users, One: User },
  { path: 'conversations', name: 'Conversations', icon: 'chats', All: Conversations, One: Conversation },
  { path: 'live', name: 'Live events', icon: 'clock', All: Live },
  { path: 'deadletters', name: 'Dead letters', icon: 'letter', All: DeadLetters },
  { path: 'webhooks', name: 'Webhooks', icon: 'hook', All: Webhooks },
  { path: 'diagnostics', name: 'Crashes and usage', icon: 'warn', All: Diagnostics },
  { path: 'campaigns', name: 'Campaigns', icon: 'megaphone', All: Campaigns, One: Campaign },
  { path: 'mailbox', name: 'Mailbox', icon: 'at', All: Mailbox },
  { path: 'tenants', name: 'Tenants', icon: 'tribes', All: Tenants, One: Tenant, under: 'System' },
  { path: 'storage', name: 'Storage', icon: 'store', All: Storage },
  { path: 'files', name: 'Files', icon: 'folder', All: Files },
  { path: 'cluster', name: 'Cluster', icon: 'globe', All: Cluster },
  { path: 'calls', name: 'Calls', icon: 'call', All: Calls },
  { path: 'backups', name: 'Backups', icon: 'box', All: Backups },
  { path: 'encryption', name: 'Encryption', icon: 'lock', All: Encryption },
  { path: 'log', name: 'Logs', icon: 'file', All: Log },
  { path: 'audit', name: 'Audit log', icon: 'eye', All: AuditLog },
  { path: 'configuration', name: 'Configuration', icon: 'settings', All: Configuration },
];

const address = signal('');

function Console() {
  const query = useEndpoint<Report>('overview', { span: span.value });
  if (query.answer) report.value = query.answer;
  if (!report.value) return query.failed ? <SignIn why={query.failed} /> : null;
  const { tenants } = report.value.server;
  tenant.value = location.search.slice(1) || tenants[0]!; // The server rejects unknown tenants.
  const [, path, id] = address.value.split('/');
  const place = places.find((p) => p.path === path) ?? places[0]!;
  return (
    <div class="frame console">
      <Sidebar at={place} silent={Boolean(query.failed)} />
      <main class="board scroll" key={`${tenant.value} ${address.value}`}>
        {id && place.One ? (
          <place.One id={new URLSearchParams(`id=${id}`).get('id')!} />
        ) : place.All ? (
          <place.All />
        ) : (
          <Overview query={query} />
        )}
      </main>
      <Overlays />
    </div>
  );
}

function Sidebar({ at, silent }: { at: NavItem; silent: boolean }) {
  const { server, notices, dead_letters, at: now } = report.value;
  useEffect(() => {
    document.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [at]);
  const offered = (p: NavItem) => p.All !== Mailbox || server.mailbox;
  const badges: Record<string, number> = { '': notices.length, deadletters: dead_letters };
  return (
    <nav class="side" aria-label="Console">
      <header class="bar">
        <Logo />
        <span class="grow">
          <b>Kith</b> <span class="faint">console</span>
        </span>
      </header>
      {server.tenants.length > 1 && (
        <label class="field tenant">
          <select
            aria-label="Tenant"
            value={tenant.value}
            onChange={({ currentTarget: list }) => {
              location.assign(list.value ? `?${list.value}#/${at.path}` : '#/tenants');
              list.value ||= tenant.value;
            }}
          >
            {[...new Set([...server.tenants, tenant.value])].map((name) => (
              <option>{name}</option>
            ))}
            <option value="">All tenants…</option>
          </select>
        </label>
      )}
      <div class="menu scroll">
        {places.filter(offered).map((p) => (
          <>
            {p.under && <h2>{p.under}</h2>}
            <a href={`#/${p.path}`} aria-current={p === at ? 'page' : undefined}>
              <Icon name={p.icon} />
              <span class="grow">{p.name}</span>
              {Boolean(badges[p.path]) && (
                <span class="badge now">{badges[p.path]! > 999 ? '999+' : badges[p.path]}</span>
              )}
            </a>
          </>
        ))}
      </div>
      <footer class="small">
        <span class={silent ? 'dot off' : 'dot'} />
        <span class="grow truncate">
          <b>{server.name}</b>
          <br />
          <span class="faint">
            {silent
              ? 'not responding'
              : `${server.version}, up ${formatDuration(Date.parse(now) - Date.parse(server.started))}`}
          </span>
        </span>
        <button class="icon" aria-label="Sign out of the console" title="Sign out" onClick={signOut}>
          <Icon name="out" />
        </button>
      </footer>
    </nav>
  );
}

const SignIn = ({ why }: { why: string }) => (
  <main class="empty-state sign-in full-page">
    <Logo />
    <h1>Kith console</h1>
    <p role="alert">{why}</p>
    <p class="soft">To sign in, run this command on the server and open the link it prints.</p>
    <code>kith console</code>
  </main>
);

const App = () => (signInError.value === undefined ? <Console /> : <SignIn why={signInError.value} />);

async function go() {
  await signIn();
  [address.value, confirmation.value] = [location.hash, undefined];
}

addEventListener('hashchange', go);
void go().then(() => render(<App />, document.getElementById('kith')!));
