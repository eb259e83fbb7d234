// The pages that list, create and change tenants.

import { useSignal } from '@preact/signals';
import { readTabDraft } from '../../components/tab-drafts.ts';
import { Icon } from '../../ui/icons.tsx';
import { apiRequest, tenant, useEndpoint } from './api.ts';
import { Card, confirmation, Page, PropertyList, runAction, showToast, Table, usePager } from './components.tsx';
import { CopyField, Field, FormDialog } from './form-dialog.tsx';
import { formatDateTime, report } from './metrics.ts';
import { TenantUsage } from './tenant-usage.tsx';

interface TenantInfo {
  tenant: string;
  source: 'config' | 'store';
  state: 'active' | 'suspended';
  profile: string;
  plan?: string;
  app_key?: string;
  client_id?: string;
  created?: string;
  delete_at?: string;
  settings?: Record<string, string>;
  problem?: string;
}
interface TenantPage {
  tenants: TenantInfo[];
  next?: string;
  total: number;
  plans?: string[];
}
interface Credentials {
  tenant: string;
  app_key: string;
  client_id: string;
  client_secret: string;
}

const pageSize = 50;
/** The server returns this text in place of a secret. */
const redacted = '(not shown)';

const State = ({ of: t }: { of: TenantInfo }) =>
  t.problem ? (
    <span class="chip bad">Not served</span>
  ) : t.state === 'suspended' ? (
    <span class="chip bad">Suspended</span>
  ) : (
    <span class="chip good">Active</span>
  );

export function Tenants() {
  const [prefix, creating, last] = [useSignal(''), useSignal(false), useSignal<TenantPage | undefined>(undefined)];
  const [after, pages, toFirstPage] = usePager('');
  const query = useEndpoint<TenantPage>('tenants', { prefix: prefix.value, after, limit: pageSize });
  if (query.answer) last.value = query.answer; // Keep the search field mounted while the next result loads.
  const show = (open: boolean) => () => {
    creating.value = open;
    query.again();
  };
  return (
    <Page
      title="Tenants"
      description="Each tenant is an isolated app with its own users and settings."
      tools={
        <button class="button little main" onClick={show(true)}>
          New tenant
        </button>
      }
      query={{ ...query, answer: last.value }}
    >
      {(page) => (
        <>
          <div class="action-group">
            <label class="field">
              <Icon name="search" small />
              <input
                type="search"
                placeholder="Name starts with"
                aria-label="Name starts with"
                onInput={(e) => {
                  prefix.value = e.currentTarget.value.trim().toLowerCase();
                  toFirstPage();
                }}
              />
            </label>
            <span class="faint">{page.total.toLocaleString()} in total</span>
          </div>
          <Card>
            <Table
              of="Tenants"
              rows={page.tenants}
              none={['search', 'No matching tenants.']}
              columns={[
                ['Tenant', (t) => <a href={`#/tenants/${t.tenant}`}>{t.tenant}</a>],
                ['Status', (t) => <State of={t} />],
                ['Profile', (t) => t.profile],
                ['Plan', (t) => t.plan ?? '–'],
                ['App key', (t) => t.app_key ?? '–', 'long'],
                ['Created', (t) => (t.created ? formatDateTime(t.created) : 'Configuration file'), 'num'],
              ]}
            />
          </Card>
          {pages(page)}
          {creating.value && <CreateDialog plans={page.plans} close={show(false)} />}
        </>
      )}
    </Page>
  );
}

export function Tenant({ id }: { id: string }) {
  const query = useEndpoint<TenantPage>('tenants', { prefix: id, limit: 1 });
  const t = query.answer?.tenants.find((one) => one.tenant === id);
  const tools = t && (
    <a class="button little" href={`?${id}#/users`}>
      View users
    </a>
  );
  return (
    <Page title={id} tools={tools} query={query}>
      {() =>
        !t ? (
          <p class="soft">This tenant does not exist.</p>
        ) : t.source === 'store' ? (
          <StoredTenant of={t} reload={query.again} />
        ) : (
          <>
            <PropertyList all={{ Status: <State of={t} />, Profile: t.profile, Plan: t.plan ?? 'None' }} />
            <p class="soft">To change this tenant, edit the configuration file.</p>
            <TenantUsage tenant={id} />
          </>
        )
      }
    </Page>
  );
}

function StoredTenant({ of: t, reload }: { of: TenantInfo; reload: () => void }) {
  const Dialog = useSignal<typeof SettingsDialog | undefined>(undefined);
  const show = (dialog?: typeof SettingsDialog) => () => {
    Dialog.value = dialog;
    reload();
  };
  const run = (path: string, done: string) =>
    void runAction(`tenants/${path}`, { tenant: t.tenant }, done).then(reload);
  const suspend = () => {
    confirmation.value = {
      title: `Suspend ${t.tenant}?`,
      description:
        'Its users are disconnected and its requests are rejected. Unless you resume it, it is deleted after 183 days.',
      button: 'Suspend',
      perform: () => run('suspend', 'Suspended.'),
    };
  };
  return (
    <>
      {t.problem && (
        <p class="banner">
          <Icon name="warn" />
          Repair the settings to serve this tenant: {t.problem}
        </p>
      )}
      <PropertyList
        all={{
          Status: <State of={t} />,
          ...(t.delete_at && { 'Will be deleted': formatDateTime(t.delete_at) }),
          Plan: t.plan ?? 'None',
          'App key': t.app_key,
          'Client ID': <code>{t.client_id}</code>,
          Created: formatDateTime(t.created),
        }}
      />
      <Card
        title="Settings"
        beside={
          <button class="button little" onClick={show(SettingsDialog)}>
            Edit settings
          </button>
        }
      >
        <Table
          of="Settings"
          rows={Object.entries({ profile: t.profile, ...t.settings })}
          none={['settings', 'No settings.']}
          columns={[
            ['Setting', ([key]) => key],
            ['Value', ([, value]) => <code class="lines">{value}</code>, 'long'],
          ]}
        />
      </Card>
      <div class="action-group">
        <button class="button" onClick={show(SecretDialog)}>
          New client secret
        </button>
        <button class="button" onClick={t.state === 'active' ? suspend : () => run('resume', 'Resumed.')}>
          {t.state === 'active' ? 'Suspend' : 'Resume'}
        </button>
        <button class="button bad" onClick={show(DeleteDialog)}>
          Delete
        </button>
      </div>
      {!t.problem && <TenantUsage key={JSON.stringify(t.settings)} tenant={t.tenant} />}
      {Dialog.value && <Dialog.value of={t} close={show()} />}
    </>
  );
}

interface DialogProps {
  of: TenantInfo;
  close: () => void;
}

const CreateDialog = ({ plans, close }: { plans?: string[]; close: () => void }) => (
  <FormDialog
    title="New tenant"
    button="Create"
    draft="new tenant"
    close={close}
    submit={(form) => issueSecret('tenants/create', form)}
  >
    <Field label="Name">
      <input name="tenant" required autocapitalize="off" placeholder="Lowercase letters, digits and hyphens" />
    </Field>
    <Field label="Profile">
      <select name="profile">
        {report.value.server.profiles.map((name) => (
          <option selected={name === 'standard' || undefined}>{name}</option>
        ))}
      </select>
    </Field>
    {plans && (
      <Field label="Plan">
        <select name="plan">
          <option value="">None</option>
          {plans.map((name) => (
            <option>{name}</option>
          ))}
        </select>
      </Field>
    )}
    <Field label="Organization">
      <input name="org" placeholder="Same as the name" />
    </Field>
    <Field label="App">
      <input name="app" placeholder="Same as the name" />
    </Field>
  </FormDialog>
);

const SecretDialog = ({ of: t, close }: DialogProps) => (
  <FormDialog
    title="New client secret"
    button="Replace secret"
    close={close}
    submit={(form) => issueSecret('tenants/secret', { tenant: t.tenant, seconds: Number(form.hours) * 3600 })}
  >
    <Field label="Revoke the current secret">
      <select name="hours">
        <option value="0">Immediately</option>
        <option value="1">In 1 hour</option>
        <option value="24">In 24 hours</option>
        <option value="168">In 7 days</option>
      </select>
    </Field>
  </FormDialog>
);

async function issueSecret(path: string, body: object) {
  const c = await apiRequest<Credentials>(path, body);
  return (
    <>
      <p class="soft">Save the client secret now. It is not shown again.</p>
      {Object.entries({ 'App key': c.app_key, 'Client ID': c.client_id, 'Client secret': c.client_secret }).map(
        ([label, value]) => (
          <CopyField label={label} value={value} />
        ),
      )}
    </>
  );
}

function SettingsDialog({ of: t, close }: DialogProps) {
  // Only edited settings are sent, so that secrets and another operator's changes are kept.
  const before = useSignal<Record<string, string>>({ profile: t.profile, plan: '', ...t.settings }).value;
  const draft = `settings ${t.tenant}`;
  const draftedRows = Object.keys(readTabDraft(draft)).map((name) =>
    Number(/^(?:key|value) (\d+)$/.exec(name)?.[1] ?? 0),
  );
  const added = useSignal([...Array(Math.max(0, ...draftedRows) + 1).keys()]);
  const save = async (form: Record<string, string>) => {
    const changes = [
      ...Object.keys(before).map((key) => [key, form[key]!] as const),
      ...added.value.map((i) => [form[`key ${i}`]!, form[`value ${i}`]!] as const),
    ].filter(([key, value]) => (key || value) && value !== before[key]);
    if (changes.some(([, value]) => value.includes(redacted))) throw new Error(`Replace “${redacted}” completely.`);
    if (changes.length) await apiRequest('tenants/set', { tenant: t.tenant, settings: Object.fromEntries(changes) });
    showToast('Saved.');
  };
  const add = () => {
    added.value = [...added.value, added.value.length];
  };
  return (
    <FormDialog title={`Settings of ${t.tenant}`} button="Save" draft={draft} close={close} submit={save}>
      <p class="soft">Changes apply immediately. Clear a value to restore its default.</p>
      {Object.entries(before).map(([key, value]) => (
        <Field label={key}>
          <textarea name={key} rows={1} defaultValue={value} />
        </Field>
      ))}
      {added.value.map((i) => (
        <div class="setting">
          <Field label="New setting">
            <input name={`key ${i}`} autocapitalize="off" placeholder="policy.edit_window" />
          </Field>
          <Field label="Value">
            <textarea name={`value ${i}`} rows={1} placeholder="1h" />
          </Field>
        </div>
      ))}
      <button type="button" class="button little" onClick={add}>
        Add another setting
      </button>
    </FormDialog>
  );
}

function DeleteDialog({ of: t, close }: DialogProps) {
  const remove = async (form: Record<string, string>) => {
    if (form.tenant !== t.tenant) throw new Error('The name does not match.');
    await apiRequest('tenants/delete', form);
    showToast('Deleted.');
    location.assign(`${tenant.value === t.tenant ? location.pathname : ''}#/tenants`);
  };
  return (
    <FormDialog title={`Delete ${t.tenant}?`} button="Delete" destructive close={close} submit={remove}>
      <p class="soft">This permanently deletes its users, messages and files. Restoring a backup does not undo it.</p>
      <Field label="Type the tenant’s name to confirm">
        <input name="tenant" required autocapitalize="off" />
      </Field>
    </FormDialog>
  );
}
