// The storage and backup pages.

import { noPolling, tenant, useEndpoint } from './api.ts';
import { formatBytes, formatTimestamp, formatDuration, formatDateTime, formatNumber, report } from './metrics.ts';
import { runAction, InputForm, Card, PropertyList, Page, Table, useFilter, UserLink } from './components.tsx';

export interface Tables {
  counted: number;
  at: string;
  tables: {
    name: string;
    rows: number;
    bytes: number;
    purpose: string;
    kept: string;
    exported: boolean;
    erased: boolean;
  }[];
}

/** Each request scans part of the store. Pausing between requests leaves CPU time for regular traffic. */
const whileCounting = (answer?: Tables) => (answer && answer.counted < 1 ? 300 : 0);

/** A tenant's use of one daily budget. Sizes are in bytes; a limit of 0 means none. */
interface Budget {
  resource: 'writes' | 'uploads';
  bytes: number;
  tenant_limit: number;
  account_limit: number;
  top: { id?: string; bytes: number }[];
}

const budgetTitles = { writes: 'Top writers today (UTC)', uploads: 'Top uploaders today (UTC)' };

/** DailyBudgets lists the accounts that have stored the most today. It does not poll, because each request is audited. */
function DailyBudgets() {
  const { answer, failed } = useEndpoint<{ budgets: Budget[] }>('storage/budgets', { tenant: tenant.value }, noPolling);
  if (failed) return <p role="alert">Couldn’t load daily budgets: {failed}</p>;
  return (
    <>
      {answer?.budgets.map((b) => (
        <BudgetCard key={b.resource} {...b} />
      ))}
    </>
  );
}

function BudgetCard({ resource, bytes, tenant_limit, account_limit, top }: Budget) {
  const share = (used: number) => {
    if (!account_limit) return 'no limit';
    if (used >= account_limit) return <span class="chip warn">limit reached</span>;
    return `${Math.floor((100 * used) / account_limit)} % of ${formatBytes(account_limit)}`;
  };
  return (
    <Card
      title={budgetTitles[resource]}
      beside={
        <span class="soft">
          {tenant.value}: {formatBytes(bytes)}
          {tenant_limit > 0 && ` of ${formatBytes(tenant_limit)}`}
        </span>
      }
    >
      <Table
        of={budgetTitles[resource]}
        rows={top}
        none={['box', `No ${resource} today.`]}
        columns={[
          ['User', (w) => (w.id ? <UserLink id={w.id} /> : 'Deleted user or server keys')],
          ['Daily budget', (w) => (w.id ? share(w.bytes) : '–'), 'num'],
          ['Size', (w) => formatBytes(w.bytes), 'num'],
        ]}
      />
    </Card>
  );
}

export function Storage() {
  const [[filter, has], { now }] = [useFilter(), report.value];
  return (
    <Page
      title="Storage"
      description={`Purpose, retention and size of each table. Sizes are uncompressed and cover all tenants. Retention is shown for tenant ${tenant.value}.`}
      query={useEndpoint('storage', { tenant: tenant.value }, whileCounting)}
    >
      {({ counted, at, tables }) => (
        <>
          <PropertyList
            all={{
              'On disk': formatBytes(now.store_bytes),
              Free: formatBytes(now.free_bytes),
              'Disk latency': `${formatNumber(now.disk_ms)} ms, p99`,
              'Stored files': `${formatNumber(tables.find((t) => t.name === 'OwnFile')?.rows)} (${formatBytes(now.file_bytes)})`,
              Scanned:
                counted < 1 ? (
                  <span class="chip warn">
                    {Math.floor(100 * counted)} %, {counted ? 'the rest is estimated' : 'totals are incomplete'}
                  </span>
                ) : (
                  formatTimestamp(at)
                ),
            }}
          />
          <DailyBudgets />
          <div class="action-group">{filter}</div>
          <Card>
            <Table
              of="Tables"
              rows={tables.filter(has)}
              none={['search', 'No matching tables.']}
              columns={[
                [
                  'Table and purpose',
                  (t) => (
                    <>
                      {t.name}
                      <p class="small soft">{t.purpose}</p>
                    </>
                  ),
                  'long',
                ],
                ['Retention', (t) => t.kept],
                ['Exported', (t) => (t.exported ? 'yes' : 'no')],
                ['On account deletion', (t) => (t.erased ? 'deleted' : 'anonymized')],
                ['Rows', (t) => formatNumber(t.rows), 'num'],
                ['Size', (t) => formatBytes(t.bytes), 'num'],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}

/** maxLagSeconds is how far continuous backup may be behind while it counts as up to date. */
const maxLagSeconds = 10;

/** SafeCommit shows the age of the newest commit that a restore would reach. */
function SafeCommit(log: { continuous: boolean; safe_commit?: string; lag_seconds: number }) {
  if (!log.continuous) return <span class="chip warn">Continuous backup is off</span>;
  if (!log.safe_commit) return <>Shown on the leader, after the first backup</>;
  const age = formatDuration(Math.max(1, Math.round((Date.now() - Date.parse(log.safe_commit)) / 1000)) * 1000);
  if (log.lag_seconds <= maxLagSeconds) return <>{age} old, up to date</>;
  return (
    <span class="chip warn">
      {age} old, {formatDuration(log.lag_seconds * 1000)} behind
    </span>
  );
}

export function Backups() {
  const query = useEndpoint<{
    destination: string;
    schedule: string;
    last?: string;
    next?: string;
    error?: string;
    continuous: boolean;
    safe_commit?: string;
    lag_seconds: number;
    total: number;
    backups: {
      name: string;
      at: string;
      bytes: number;
      took_ms: number;
      named: boolean;
      damaged?: boolean;
      lost_files?: number;
    }[];
  }>('backups', {}, () => 10_000);
  return (
    <Page
      title="Backups"
      description="Backups don’t include the encryption key or the configuration, so save those separately. Every backup but the newest good one is deleted after backup.max_age."
      query={query}
    >
      {({ destination, schedule, last, next, error, total, backups, ...log }) => (
        <>
          <PropertyList
            all={{
              'Newest safe commit': <SafeCommit {...log} />,
              'Last successful backup': last ? formatDateTime(last) : <span class="chip warn">None</span>,
              Schedule: schedule ? <code>{schedule}</code> : 'When needed',
              'Next backup': formatDateTime(next),
              ...(error && { Error: error }),
            }}
          />
          <InputForm
            key={total}
            field="Name (optional)"
            optional
            button="Back up now"
            perform={(to) => runAction('backup', { dir: to }, 'Backup complete.').then(query.again)}
          />
          <Card
            title={total > backups.length ? `Latest ${backups.length} of ${formatNumber(total)}` : 'Destination'}
            beside={<code class="soft">{destination}</code>}
          >
            <Table
              of="Backups"
              rows={backups}
              none={['box', 'No backups yet.']}
              columns={[
                ['Name', (b) => b.name],
                [
                  'Status',
                  (b) =>
                    b.damaged || b.lost_files ? (
                      <span class="chip warn">{b.damaged ? 'Damaged' : 'Files missing'}</span>
                    ) : (
                      'Complete'
                    ),
                ],
                ['Expires', (b) => (b.named ? 'After backup.max_age' : 'Automatically')],
                ['Created', (b) => formatDateTime(b.at), 'num'],
                ['Duration', (b) => formatDuration(b.took_ms), 'num'],
                ['Size', (b) => formatBytes(b.bytes), 'num'],
              ]}
            />
          </Card>
        </>
      )}
    </Page>
  );
}
