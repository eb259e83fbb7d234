// What needs the operator comes first, then the figures.

import { signal, useSignal } from '@preact/signals';
import { Icon } from '../ui/icons.tsx';
import { noPolling, tenant, useQuery, type Query } from './api.ts';
import { Chart, Sparkline } from './chart.tsx';
import { formatBytes, formatNumber, report, size, type Metric, type Report } from './metrics.ts';
import { Card, Notice, Page, Table, Tabs } from './components.tsx';
import type { Tables } from './storage.tsx';

export const span = signal('hour');

/** few is how many tables and methods are shown at first. */
const few = 5;

export function Overview({ asked }: { asked: Query<Report> }) {
  return (
    <Page
      title="Overview"
      asked={{ ...asked, answer: report.value }}
      tools={
        <Tabs
          all={{ hour: '1 hour', day: 'Day', month: 'Month' }}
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
            <section class="todo" aria-label="Needs you">
              {notices.map((n) => (
                <a href={n.page && `${n.tenant && n.tenant !== tenant.value ? `?${n.tenant}` : ''}#/${n.page}`}>
                  <Icon name="warn" />
                  <Notice {...n} />
                  {n.page && <Icon name="next" small />}
                </a>
              ))}
            </section>
          )}
          <div class="figs">
            <MetricTile name="Connected" figure="connected" unit="" hint="sockets; HTTP is not counted" />
            <MetricTile name="Messages" figure="messages_per_second" unit="a second" hint="in the last half minute" />
            <MetricTile name="Send to durable" figure="send_ms" unit="ms, p99" hint={`budget ${budget_ms} ms`} />
            <MetricTile name="Free disk" figure="free_bytes" hint={`the store has ${formatBytes(now.store_bytes)}`} />
          </div>
          <Chart past={chart} until={at} />
          <div class="figs">
            <MetricTile name="Write to disk" figure="disk_ms" unit="ms, p99" hint="each message waits for one" />
            <MetricTile name="Calls waiting" figure="calls_waiting" unit="" hint="accepted, not yet answered" />
            <MetricTile
              name="Processor"
              figure="cores_used"
              unit={`of ${formatNumber(now.cores)} cores`}
              hint="used by this server"
            />
            <MetricTile name="Memory" figure="memory_bytes" hint="with the store’s cache" />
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

/** Without a unit a figure is in bytes. */
function MetricTile({ name, figure, unit, hint }: { name: string; figure: Metric; unit?: string; hint: string }) {
  const { now, chart } = report.value;
  const [value, of] = unit === undefined ? size(now[figure]) : [formatNumber(now[figure]), unit];
  return (
    <section class="card fig">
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
  const { tables = [], counted = 1 } = useQuery<Tables>('storage', { tenant: tenant.value }, noPolling).answer ?? {};
  return (
    <Card
      title={counted < 1 ? 'Storage by table, partly counted' : 'Storage by table'}
      beside={
        <a class="small" href="#/storage">
          All tables
        </a>
      }
    >
      <ul class="bars">
        {tables.slice(0, few).map((t) => (
          <li>
            <span class="cut">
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
      title={`Slowest methods ${Date.parse(at) - Date.parse(server.started) < 3_600_000 ? 'since the start' : 'this hour'}`}
      beside={
        methods.length > few && (
          <button
            class="button little plain"
            onClick={() => {
              all.value = !all.value;
            }}
          >
            {all.value ? 'Fewer' : 'All methods'}
          </button>
        )
      }
    >
      <Table
        of="Methods"
        rows={all.value ? methods : methods.slice(0, few)}
        none={['activity', 'Nobody has called a method yet.']}
        columns={[
          ['Method', (m) => m.name],
          ['Calls', (m) => formatNumber(m.calls), 'num'],
          ['p50', (m) => formatNumber(m.p50_ms), 'num'],
          ['p99, ms', (m) => <span class={m.p99_ms > budget_ms ? 'hot' : ''}>{formatNumber(m.p99_ms)}</span>, 'num'],
          ['Refused', (m) => formatNumber(m.refused), 'num'],
        ]}
      />
    </Card>
  );
}
