// The user pages.

import { apiRequest, noPolling, tenant, useQuery } from './api.ts';
import { formatDay, formatDateTime } from './metrics.ts';
import {
  runAction,
  InputForm,
  Card,
  confirmation,
  PropertyList,
  Page,
  Table,
  showToast,
  toUser,
  usePages,
  UserLink,
  type ResultPage,
} from './components.tsx';

interface Device {
  id: string;
  name?: string;
  app?: string;
  added?: string;
  connected?: string;
}
interface Person {
  id: string;
  name?: string;
  username?: string;
  online: boolean;
  created?: string;
  used?: string;
  suspended_for?: string;
  devices: Device[];
}

export const AuditNotice = () => (
  <>
    Access is <a href="#/audit">audited</a>.
  </>
);

const State = ({ of: p }: { of: Person }) =>
  p.suspended_for ? (
    <span class="chip bad">Suspended</span>
  ) : p.online ? (
    <span class="chip good">Online</span>
  ) : (
    <span class="chip">Offline</span>
  );

const find = (text: string) =>
  apiRequest<Person>('user', {
    tenant: tenant.value,
    ...(text.startsWith('@') ? { username: text.slice(1) } : { user: text }),
  }).then(
    (p) => {
      location.hash = toUser(p.id);
    },
    (error: Error) => showToast(error.message),
  );

export function Users() {
  const [after, pages] = usePages();
  return (
    <Page
      title="Users"
      description={
        <>
          Users are listed in no particular order. <AuditNotice />
        </>
      }
      query={useQuery<ResultPage<Person>>('users', { tenant: tenant.value, after }, noPolling)}
    >
      {(page) => (
        <>
          <InputForm field="Exact user ID or @username" button="Find" perform={find} />
          <Card>
            <Table
              of="Users"
              rows={page.items}
              none={[
                'people',
                after || page.next
                  ? 'No users on this page.'
                  : 'No users yet. Run “kith token ann --link” to create a sign-in link.',
              ]}
              columns={[
                ['User', (p) => <UserLink id={p.id} />],
                [
                  'Name',
                  (p) => (
                    <>
                      <bdi>{p.name}</bdi> <span class="faint">{p.username && `@${p.username}`}</span>
                    </>
                  ),
                  'long',
                ],
                ['Status', (p) => <State of={p} />],
                ['Created', (p) => formatDateTime(p.created), 'num'],
                ['Last active', (p) => formatDay(p.used), 'num'],
              ]}
            />
          </Card>
          {pages(page)}
        </>
      )}
    </Page>
  );
}

export function User({ id }: { id: string }) {
  const query = useQuery<Person>('user', { tenant: tenant.value, user: id }, noPolling);
  const perform = (path: string, more: object, done: string) =>
    void runAction(`user/${path}`, { tenant: tenant.value, user: id, ...more }, done).then(query.again);
  const signOut = (d?: Device) => {
    confirmation.value = {
      title: d ? `Sign ${id} out on “${d.name ?? d.id}”?` : `Sign ${id} out on all devices?`,
      description:
        'This immediately closes connections and revokes tokens. The user can sign in again and will see this action in their security log.',
      button: 'Sign out',
      perform: () => perform('sign-out', d ? { device: d.id } : { all: true }, 'Signed out.'),
    };
  };
  const suspend = () => {
    confirmation.value = {
      title: `Suspend ${id}?`,
      description:
        'Until reinstated, the user can only appeal, contact support, export their data or delete their account.',
      field: 'Reason (shown to the user)',
      button: 'Suspend',
      perform: (reason) => perform('suspend', { reason }, 'Suspended.'),
    };
  };
  const tools =
    query.answer &&
    (query.answer.suspended_for ? (
      <button class="button little" onClick={() => perform('reinstate', {}, 'Reinstated.')}>
        Reinstate
      </button>
    ) : (
      <button class="button little bad" onClick={suspend}>
        Suspend
      </button>
    ));
  return (
    <Page title={query.answer?.name ?? id} description={<AuditNotice />} tools={tools} query={query}>
      {(p) => (
        <>
          <PropertyList
            all={{
              'User ID': p.id,
              Username: p.username ? `@${p.username}` : '–',
              Created: formatDateTime(p.created),
              'Last active': formatDay(p.used),
              Status: (
                <>
                  <State of={p} /> {p.suspended_for}
                </>
              ),
            }}
          />
          <Card
            title="Devices"
            beside={
              p.devices.length > 1 && (
                <button class="button little" onClick={() => signOut()}>
                  Sign out all
                </button>
              )
            }
          >
            <Table
              of="Devices"
              rows={p.devices}
              none={['laptop', 'No signed-in devices.']}
              columns={[
                [
                  'Device',
                  (d) => (
                    <>
                      <bdi>{d.name ?? d.id}</bdi>
                      {d.name && <p class="small faint">{d.id}</p>}
                    </>
                  ),
                ],
                ['App', (d) => d.app ?? '–'],
                ['Added', (d) => formatDateTime(d.added), 'num'],
                ['Last connected (approx.)', (d) => formatDateTime(d.connected), 'num'],
                [
                  '',
                  (d) => (
                    <button class="button little" onClick={() => signOut(d)}>
                      Sign out<span class="sr"> {d.id}</span>
                    </button>
                  ),
                  'num',
                ],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}
