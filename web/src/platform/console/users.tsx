// The user pages.

import { useSignal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { noPolling, tenant, useEndpoint } from './api.ts';
import { formatDay, formatDateTime, formatHour } from './metrics.ts';
import {
  runAction,
  InputForm,
  Card,
  confirmation,
  PropertyList,
  Page,
  Table,
  toUser,
  usePager,
  UserLink,
  type ResultPage,
} from './components.tsx';
import { Invitations, type InvitationList } from './invitations.tsx';
import {
  encryptedChatsWarning,
  inactiveRoles,
  InviteDialog,
  nameOf,
  ResetDialog,
  RolesDialog,
  type UserDialogProps,
} from './user-dialogs.tsx';
import { UserCount } from './tenant-usage.tsx';

interface Device {
  id: string;
  name?: string;
  app?: string;
  signed_in?: string;
  method?: string;
  connected?: string;
}
export interface Person {
  id: string;
  name?: string;
  username?: string;
  online: boolean;
  created?: string;
  used?: string;
  suspended_for?: string;
  unconfirmed?: boolean;
  roles?: string[];
  second_factor_required?: boolean;
  invited_by?: { operator?: boolean; id: string; name?: string };
  credentials?: string[];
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
  ) : p.unconfirmed ? (
    <span class="chip bad">No access (single sign-on)</span>
  ) : p.online ? (
    <span class="chip good">Online</span>
  ) : (
    <span class="chip">Offline</span>
  );

const UserTable = ({ of, page, none }: { of: string; page: ResultPage<Person>; none: string }) => (
  <Table
    of={of}
    rows={page.items}
    none={['people', page.next ? 'No results so far. Select Next to search more users.' : none]}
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
      ['Staff roles', (p) => p.roles?.join(', ') ?? '–'],
      ['Created', (p) => formatDateTime(p.created), 'num'],
      ['Last active', (p) => formatDay(p.used), 'num'],
    ]}
  />
);

export function Users() {
  const words = useSignal('');
  const inviting = useSignal(false);
  const loaded = useSignal(false);
  const [after, pages, toFirstPage] = usePager();
  const query = useEndpoint<ResultPage<Person>>(
    'users',
    { tenant: tenant.value, query: words.value, after },
    noPolling,
  );
  const invitations = useEndpoint<InvitationList>('invitations', { tenant: tenant.value }, noPolling);
  const find = (text: string) => {
    words.value = text;
    toFirstPage();
    query.again();
  };
  const showInviteDialog = (open: boolean) => () => {
    inviting.value = open;
    invitations.again();
  };
  const page = query.answer;
  if (page) loaded.value = true; // Keep the search field mounted while the next result loads.
  const none = after ? 'No more users.' : words.value ? 'No matching users.' : 'No users yet.';
  return (
    <Page
      title="Users"
      description={
        <>
          <UserCount tenant={tenant.value} /> Users are listed in no particular order. <AuditNotice />
        </>
      }
      tools={
        <button class="button little" onClick={showInviteDialog(true)}>
          Invite
        </button>
      }
      query={{ ...query, answer: loaded.value }}
    >
      {() => (
        <>
          <InputForm field="Name, username, email or ID" optional button="Find" perform={find} />
          {page && (
            <Card>
              <UserTable of="Users" page={page} none={none} />
            </Card>
          )}
          {page && pages(page)}
          <Invitations query={invitations} />
          {inviting.value && <InviteDialog close={showInviteDialog(false)} />}
        </>
      )}
    </Page>
  );
}

function Invitees({ of: id }: { of: string }) {
  const [after, pages] = usePager();
  const query = useEndpoint<ResultPage<Person>>('users', { tenant: tenant.value, invited_by: id, after }, noPolling);
  const none = after ? 'No more users.' : 'No invited users.';
  return (
    <>
      <Card title="Invited users">
        {query.failed && <p role="alert">{query.failed}</p>}
        {query.answer && <UserTable of="Invited users" page={query.answer} none={none} />}
      </Card>
      {query.answer && pages(query.answer)}
    </>
  );
}

const Inviter = ({ of: { invited_by: by } }: { of: Person }) =>
  by?.id ? (
    <a href={toUser(by.id)}>
      <bdi>{nameOf(by)}</bdi>
    </a>
  ) : (
    <span>{by?.operator ? 'The operator' : '–'}</span>
  );

export function User({ id }: { id: string }) {
  const query = useEndpoint<Person>('user', { tenant: tenant.value, user: id }, noPolling);
  const name = query.answer?.name ?? id;
  const Dialog = useSignal<ComponentType<UserDialogProps> | undefined>(undefined);
  const show = (dialog?: ComponentType<UserDialogProps>) => () => {
    Dialog.value = dialog;
    if (!dialog) query.again();
  };
  const perform = (path: string, more: object, done: string) =>
    void runAction(`user/${path}`, { tenant: tenant.value, user: id, ...more }, done).then(query.again);
  const signOut = (d?: Device) => {
    confirmation.value = {
      title: d ? `Sign ${name} out on “${d.name ?? d.id}”?` : `Sign ${name} out on all devices?`,
      description: `The user can sign in again, and will see this action in their security log. ${
        d ? 'The device erases its copy of their encrypted chats.' : encryptedChatsWarning
      }`,
      button: 'Sign out',
      perform: () => perform('sign-out', d ? { device: d.id } : { all: true }, 'Signed out.'),
    };
  };
  const suspend = () => {
    confirmation.value = {
      title: `Suspend ${name}?`,
      description:
        'Until reinstated, the user can only appeal, contact support, export their data or delete their account.',
      field: 'Reason (shown to the user)',
      button: 'Suspend',
      perform: (reason) => perform('suspend', { reason }, 'Suspended.'),
    };
  };
  return (
    <Page title={name} description={<AuditNotice />} query={query}>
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
              'Staff roles': `${p.roles?.join(', ') ?? '–'}${p.second_factor_required ? ` (${inactiveRoles})` : ''}`,
              'Sign-in methods': p.credentials?.join(', ') ?? '–',
              'Invited by': <Inviter of={p} />,
            }}
          />
          <div class="action-group">
            <button class="button" onClick={show(RolesDialog)}>
              Staff roles
            </button>
            <button class="button" onClick={show(ResetDialog)}>
              Reset access
            </button>
            {p.suspended_for ? (
              <button class="button" onClick={() => perform('reinstate', {}, 'Reinstated.')}>
                Reinstate
              </button>
            ) : (
              <button class="button bad" onClick={suspend}>
                Suspend
              </button>
            )}
          </div>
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
                ['Signed in with', (d) => d.method ?? '–'],
                ['Signed in', (d) => formatDateTime(d.signed_in), 'num'],
                ['Last connected', (d) => formatHour(d.connected), 'num'],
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
          <Invitees of={p.id} />
          {Dialog.value && <Dialog.value of={p} close={show()} />}
        </>
      )}
    </Page>
  );
}
