// Totals of the crash and usage reports that users have opted in to.

import { useState } from 'preact/hooks';
import type { DiagnosticCount, DiagnosticCountMetric } from '@kith/sdk/types';
import { noPolling, tenant, useEndpoint } from './api.ts';
import { Card, Page, Table, Tabs } from './components.tsx';
import { formatNumber } from './metrics.ts';

type MetricNames = Partial<Record<DiagnosticCountMetric, string>>;

const periods = { 1: 'Today', 7: '7 days', 30: '30 days', 365: 'All' };
const crashes: MetricNames = {
  CRASH_TYPE: 'Type error',
  CRASH_RANGE: 'Range error',
  CRASH_STORAGE: 'Out of storage',
  CRASH_OTHER: 'Other error',
};
const usage: MetricNames = { APP_START: 'App start', SLOW_START: 'Slow start', SCREEN_VIEW: 'Screen view' };

const label = (name = 'OTHER') => (name === 'IOS' ? 'iOS' : name[0] + name.slice(1).toLowerCase().replace('_', ' '));

export function Diagnostics() {
  const [days, setDays] = useState('7');
  const request = { tenant: tenant.value, days: Number(days) };
  return (
    <Page
      title="Crashes and usage"
      description="Totals from users who opted in. Days are in UTC."
      tools={<Tabs all={periods} now={days} choose={setDays} />}
      query={useEndpoint<{ counts?: DiagnosticCount[] }>('diagnostics', request, noPolling)}
    >
      {({ counts = [] }) => (
        <>
          <Counts title="Crashes" names={crashes} counts={counts} />
          <Counts title="Usage" names={usage} counts={counts} />
        </>
      )}
    </Page>
  );
}

const Counts = ({ title, names, counts }: { title: string; names: MetricNames; counts: DiagnosticCount[] }) => (
  <Card title={title}>
    <Table
      of={title}
      rows={counts.filter((c) => names[c.metric!]).sort((a, b) => b.count! - a.count!)}
      none={['activity', 'Nothing was reported in this period.']}
      columns={[
        ['Event', (c) => names[c.metric!]],
        ['Screen', (c) => label(c.screen)],
        ['App', (c) => `${label(c.platform)} ${c.app_version ?? ''}`],
        ['Count', (c) => formatNumber(c.count), 'num'],
      ]}
    />
  </Card>
);
