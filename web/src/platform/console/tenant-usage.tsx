// A tenant's quotas and daily usage.

import { noPolling, useEndpoint } from './api.ts';
import { Card, Table } from './components.tsx';
import { formatBytes, formatDay } from './metrics.ts';

interface Quota {
  name: string;
  used: number;
  limit: number;
  warning: boolean;
}
interface UsageDay {
  date: string;
  messages: number;
  requests: number;
  bytes: number;
  peak_connections: number;
  active_users: number;
  rejected: number;
}

const quotaLabels: Record<string, string> = {
  tenant_users: 'Users',
  tenant_groups: 'Groups and rooms',
  tenant_file_bytes: 'File storage',
  tenant_messages_per_day: 'Messages today',
  tenant_requests_per_minute: 'Requests per minute',
  tenant_connections: 'Connections',
};

const exact = (n: number) => n.toLocaleString();

function QuotaUse({ of: q }: { of: Quota }) {
  const format = q.name.endsWith('_bytes') ? formatBytes : exact;
  return <>{q.limit ? `${format(q.used)} of ${format(q.limit)}` : format(q.used)}</>;
}

function QuotaState({ of: q }: { of: Quota }) {
  if (!q.limit) return <span class="faint">No limit</span>;
  if (q.used >= q.limit) return <span class="chip bad">Full</span>;
  return <span class={q.warning ? 'chip warn' : 'chip good'}>{Math.floor((100 * q.used) / q.limit)}% used</span>;
}

/** UserCount is a sentence with a tenant's number of users. */
export function UserCount({ tenant }: { tenant: string }) {
  const { answer } = useEndpoint<{ users?: number }>('tenants/usage', { tenant }, noPolling);
  const users = answer?.users ?? 0;
  return answer ? <span>{`${tenant} has ${exact(users)} ${users === 1 ? 'user' : 'users'}.`}</span> : null;
}

export function TenantUsage({ tenant }: { tenant: string }) {
  const { answer, failed } = useEndpoint<{ quotas: Quota[]; days: UsageDay[] }>('tenants/usage', { tenant });
  if (!answer) return failed ? <p class="soft">{failed}</p> : null;
  return (
    <>
      <Card title="Quotas">
        <Table
          of="Quotas"
          rows={answer.quotas}
          none={['settings', 'No quotas.']}
          columns={[
            ['Quota', (q) => quotaLabels[q.name] ?? q.name],
            ['Used', (q) => <QuotaUse of={q} />, 'num'],
            ['Status', (q) => <QuotaState of={q} />, 'num'],
          ]}
        />
      </Card>
      <Card title="Usage in the last 30 days">
        <Table
          of="Daily usage"
          rows={answer.days.filter(({ date: _, ...counts }) => Object.values(counts).some(Boolean)).reverse()}
          none={['search', 'No usage in this period.']}
          columns={[
            ['Day (UTC)', (d) => formatDay(d.date)],
            ['Messages', (d) => exact(d.messages), 'num'],
            ['Requests', (d) => exact(d.requests), 'num'],
            ['Written', (d) => formatBytes(d.bytes), 'num'],
            ['Peak connections', (d) => exact(d.peak_connections), 'num'],
            ['Active users', (d) => exact(d.active_users), 'num'],
            ['Rejected', (d) => exact(d.rejected), 'num'],
          ]}
        />
      </Card>
    </>
  );
}
