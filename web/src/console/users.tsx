// People and their devices, and who has looked at them.

import { ageOf, AgeReports, type Age } from './ages.tsx';
import { apiRequest, noPolling, tenant, useQuery } from './api.ts';
import { formatDay, formatTimestamp, formatDateTime } from './metrics.ts';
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
  useFilter,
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
  age?: Age;
}

export const AuditNotice = () => (
  <>
    Each look is <a href="#/inspections">recorded</a>.
  </>
);

const State = ({ of: p }: { of: Person }) =>
  p.suspended_for ? (
    <span class="chip bad">Suspended</span>
  ) : p.age?.frozen_until ? (
    <span class="chip bad">Frozen</span>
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
    (no: Error) => showToast(no.message),
  );

export function Users() {
  const [after, pages] = usePages();
  return (
    <Page
      title="Users"
      says={
        <>
          In the order of the store. <AuditNotice />
        </>
      }
      asked={useQuery<ResultPage<Person>>('users', { tenant: tenant.value, after }, noPolling)}
    >
      {(page) => (
        <>
          <InputForm field="Whole user id or @username" button="Find" does={find} />
          <Card>
            <Table
              of="Users"
              rows={page.items}
              none={[
                'people',
                after || page.next
                  ? 'Nobody is on this page.'
                  : 'Nobody has signed in yet. “kith token ann --link” lets somebody in.',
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
                ['State', (p) => <State of={p} />],
                ['Created', (p) => formatDateTime(p.created), 'num'],
                ['Last used', (p) => formatDay(p.used), 'num'],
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
  const asked = useQuery<Person>('user', { tenant: tenant.value, user: id }, noPolling);
  const does = (path: string, more: object, done: string) =>
    void runAction(`user/${path}`, { tenant: tenant.value, user: id, ...more }, done).then(asked.again);
  const signOut = (d?: Device) => {
    confirmation.value = {
      title: d ? `Sign ${id} out on “${d.name ?? d.id}”?` : `Sign out all devices of ${id}?`,
      says: 'Connections and tokens end at once. The person can sign in again, and reads in their security log that the operator did this.',
      button: 'Sign out',
      does: () => does('sign-out', d ? { device: d.id } : { all: true }, 'Signed out.'),
    };
  };
  const suspend = () => {
    confirmation.value = {
      title: `Suspend ${id}?`,
      says: 'Until you reinstate them, they can only get a copy of their data or delete the account.',
      field: 'The reason, which they read',
      button: 'Suspend',
      does: (reason) => does('suspend', { reason }, 'Suspended.'),
    };
  };
  const tools =
    asked.answer &&
    (asked.answer.suspended_for ? (
      <button class="button little" onClick={() => does('reinstate', {}, 'Reinstated.')}>
        Reinstate
      </button>
    ) : (
      <button class="button little bad" onClick={suspend}>
        Suspend
      </button>
    ));
  return (
    <Page title={asked.answer?.name ?? id} says={<AuditNotice />} tools={tools} asked={asked}>
      {(p) => (
        <>
          <PropertyList
            all={{
              'User id': p.id,
              Username: p.username ? `@${p.username}` : '–',
              Created: formatDateTime(p.created),
              'Last used': formatDay(p.used),
              State: (
                <>
                  <State of={p} /> {p.suspended_for}
                </>
              ),
              ...(p.age && { Age: ageOf(p.age) }),
            }}
          />
          {p.age && <AgeReports id={id} age={p.age} does={does} />}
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
              none={['laptop', 'No device is signed in.']}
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
                ['Last connected, to the hour', (d) => formatDateTime(d.connected), 'num'],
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

interface Inspection {
  at: string;
  operator: string;
  tenant?: string;
  reason: string;
  about?: string;
}

export function Inspections() {
  const [filter, has] = useFilter();
  return (
    <Page
      title="Inspections"
      says="Which operator has looked at people, or done something to them: the latest 1,000. Nothing deletes these records."
      asked={useQuery<{ inspections: Inspection[] }>('inspections', undefined, noPolling)}
    >
      {({ inspections }) => (
        <>
          <div class="asks">{filter}</div>
          <Card>
            <Table
              of="Inspections"
              rows={inspections.filter(has)}
              none={['eye', 'There are none.']}
              columns={[
                ['When', (i) => formatTimestamp(i.at)],
                ['Operator', (i) => i.operator],
                ['Tenant', (i) => i.tenant ?? 'all'],
                ['What or why', (i) => i.reason, 'long'],
                ['About', (i) => i.about ?? '–'],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}
