// The overview page: alerts, followed by metrics.

import { signal, useSignal } from '@preact/signals';
import { Icon } from '../../ui/icons.tsx';
import { noPolling, tenant, useEndpoint, type Query } from './api.ts';
import { Chart, Sparkline } from './chart.tsx';
import { formatBytes, formatNumber, report, size, type Metric, type Report } from './metrics.ts';
import { Card, Notice, Page, Table, Tabs } from './components.tsx';
import type { Tables } from './storage.tsx';
import { UserCount } from './tenant-usage.tsx';

export const span = signal('hour');

/** The number of tables and methods shown by default. */
const few = 5;

export function Overview({ query }: { query: Query<Report> }) {
  return (
    <Page
      title="Overview"
      description={tenant.value && <UserCount tenant={tenant.value} />}
      query={{ ...query, answer: report.value }}
      tools={
        <Tabs
          all={{ hour: 'Hour', day: 'Day', month: 'Month' }}
          now={span.value}
          choose={(s) => {
            span.value = s;
          }}
        />
      }
    >
      {({ notices, now, chart, at, budget_ms }) => (
        <>
          {notices.length > 0 && (
            <section class="todo" aria-label="Alerts">
              {notices.map((n) => (
                <a href={n.page && `${n.tenant && n.tenant !== tenant.value ? `?${n.tenant}` : ''}#/${n.page}`}>
                  <Icon name="warn" />
                  <Notice {...n} />
                  {n.page && <Icon name="next" small />}
                </a>
              ))}
            </section>
          )}
          <div class="metrics">
            <MetricTile name="Connections" figure="connected" unit="" hint="open sockets, excluding HTTP" />
            <MetricTile name="Messages" figure="messages_per_second" unit="per second" hint="last 30 seconds" />
            <MetricTile name="Send latency" figure="send_ms" unit="ms, p99" hint={`target ${budget_ms} ms`} />
            <MetricTile name="Free disk" figure="free_bytes" hint={`database size ${formatBytes(now.store_bytes)}`} />
          </div>
          <Chart past={chart} until={at} />
          <div class="metrics">
            <MetricTile name="Disk latency" figure="disk_ms" unit="ms, p99" hint="per durable write" />
            <MetricTile name="Pending requests" figure="calls_waiting" unit="" hint="queued or running" />
            <MetricTile
              name="CPU"
              figure="cores_used"
              unit={`of ${formatNumber(now.cores)} cores`}
              hint="used by this server"
            />
            <MetricTile name="Memory" figure="memory_bytes" hint="including database cache" />
          </div>
          <div class="pair">
            <LargestTables />
            <SlowestMethods />
          </div>
        </>
      )}
    </Page>
  );
}

/** MetricTile shows a metric and its sparkline. If `unit` is omitted, the value is formatted as bytes. */
export function MetricTile({
  name,
  figure,
  unit,
  hint,
}: {
  name: string;
  figure: Metric;
  unit?: string;
  hint: string;
}) {
  const { now, chart } = report.value;
  const [value, of] = unit === undefined ? size(now[figure]) : [formatNumber(now[figure]), unit];
  return (
    <section class="card metric">
      <h2>{name}</h2>
      <p>
        <b>{value}</b> {of}
      </p>
      <span class="small faint">{hint}</span>
      <Sparkline past={chart} figure={figure} />
    </section>
  );
}

function LargestTables() {
  const { tables = [], counted = 1 } = useEndpoint<Tables>('storage', { tenant: tenant.value }, noPolling).answer ?? {};
  return (
    <Card
      title={counted < 1 ? 'Storage by table (estimated)' : 'Storage by table'}
      beside={
        <a class="small" href="#/storage">
          All tables
        </a>
      }
    >
      <ul class="bars">
        {tables.slice(0, few).map((t) => (
          <li>
            <span class="truncate">
              <b>{t.name}</b> <span class="faint">{t.purpose}</span>
            </span>
            <span class="num">{formatBytes(t.bytes)}</span>
            <i style={{ width: `${(100 * t.bytes) / (tables[0]!.bytes || 1)}%` }} />
          </li>
        ))}
      </ul>
    </Card>
  );
}

function SlowestMethods() {
  const [{ methods, budget_ms, at, server }, all] = [report.value, useSignal(false)];
  return (
    <Card
      title={`Slowest methods ${Date.parse(at) - Date.parse(server.started) < 3_600_000 ? 'since startup' : 'this hour'}`}
      beside={
        methods.length > few && (
          <button
            class="button little plain"
            onClick={() => {
              all.value = !all.value;
            }}
          >
            {all.value ? 'Show less' : 'All methods'}
          </button>
        )
      }
    >
      <Table
        of="Methods"
        rows={all.value ? methods : methods.slice(0, few)}
        none={['activity', 'No requests yet.']}
        columns={[
          ['Method', (m) => m.name],
          ['Requests', (m) => formatNumber(m.calls), 'num'],
          ['p50', (m) => formatNumber(m.p50_ms), 'num'],
          ['p99, ms', (m) => <span class={m.p99_ms > budget_ms ? 'hot' : ''}>{formatNumber(m.p99_ms)}</span>, 'num'],
          ['Errors', (m) => formatNumber(m.refused), 'num'],
        ]}
      />
    </Card>
  );
}
