// An app's quotas and daily usage.

import { useSignal } from '@preact/signals';
import type { TenantQuota, TenantUsageDay } from '@kith/sdk/types';
import { roundStep } from '../console/metrics.ts';
import { cachedFormatter, formatBytes, formatNumber } from '../../i18n/index.ts';
import { PageHeader, Warning } from './components.tsx';
import { toApp, type AppPageProps } from './state.ts';
import { strings } from './strings.ts';

type Metric = keyof typeof strings.metrics;

/** formatAmount formats a value of the named quota or metric. */
export const formatAmount = (name = '', value = 0) => (name.endsWith('bytes') ? formatBytes : formatNumber)(value);

export const quotaName = ({ name = '' }: TenantQuota) => strings.quotas[name] ?? name;

export function QuotaWarnings({ app, plans, usage }: AppPageProps) {
  return usage.data?.quotas
    ?.filter((quota) => quota.warning)
    .map((quota) => {
      const percent = Math.floor((100 * quota.used!) / quota.limit!);
      const name = quotaName(quota);
      return (
        <Warning key={name} text={percent < 100 ? strings.quotaNear(name, percent) : strings.quotaFull(name)}>
          {plans.length > 1 && (
            <a class="button little" href={toApp(app, 'plan')}>
              {strings.viewPlans}
            </a>
          )}
        </Warning>
      );
    });
}

export const Usage = ({ usage: { data, error } }: AppPageProps) => (
  <>
    <PageHeader title={strings.pages.usage} intro={strings.usageIntro} />
    <Warning text={error} />
    <ul class="portal-quotas">
      {data?.quotas?.map((quota) => (
        <Quota key={quota.name} quota={quota} />
      ))}
    </ul>
    {data?.days && <Chart days={data.days} />}
  </>
);

function Quota({ quota }: { quota: TenantQuota }) {
  const { name, used = 0, limit, warning } = quota;
  return (
    <li class="card">
      <span class="small soft">{quotaName(quota)}</span>
      <p>
        <b class="portal-figure">{formatAmount(name, used)}</b>{' '}
        <span class="small soft">/ {limit ? formatAmount(name, limit) : strings.unlimited}</span>
      </p>
      <span class="portal-meter" data-warning={warning} style={{ '--part': limit ? Math.min(1, used / limit) : 0 }} />
    </li>
  );
}

const formatDay = ({ date }: TenantUsageDay) =>
  cachedFormatter(Date.parse(date!), 'usage day', { day: 'numeric', month: 'short', timeZone: 'UTC' });

/** Chart has one bar per day. Screen readers read it as a list. */
function Chart({ days }: { days: TenantUsageDay[] }) {
  const [selected, hovered] = [useSignal<Metric>('messages'), useSignal(-1)];
  const metric = selected.value;
  const half = Math.max(2, ...days.map((day) => day[metric] ?? 0)) / 2;
  const step = metric === 'bytes' ? Math.max(1024, 2 ** Math.ceil(Math.log2(half))) : roundStep(half);
  const shown = days.at(hovered.value)!;
  return (
    <section class="card portal-chart">
      <div class="tabs">
        {(Object.keys(strings.metrics) as Metric[]).map((name) => (
          <button
            key={name}
            aria-pressed={name === metric}
            onClick={() => {
              selected.value = name;
            }}
          >
            {strings.metrics[name]}
          </button>
        ))}
      </div>
      <p>
        <span class="small soft">{formatDay(shown)}</span>
        <br />
        <b class="portal-figure">{formatAmount(metric, shown[metric])}</b>
      </p>
      <div class="portal-y-axis small faint" aria-hidden="true">
        {[2, 1, 0].map((n) => (
          <span key={n}>{formatAmount(metric, n * step)}</span>
        ))}
      </div>
      <ol
        aria-label={strings.metrics[metric]}
        onMouseLeave={() => {
          hovered.value = -1;
        }}
      >
        {days.map((day, i) => (
          <li
            key={day.date}
            style={{ '--part': (day[metric] ?? 0) / step / 2 }}
            onPointerEnter={() => {
              hovered.value = i;
            }}
          >
            <span class="sr">{`${formatDay(day)}: ${formatAmount(metric, day[metric])}`}</span>
          </li>
        ))}
      </ol>
      <div class="portal-x-axis small faint" aria-hidden="true">
        {[0, days.length / 2, -1].map((i) => (
          <span key={i}>{formatDay(days.at(i)!)}</span>
        ))}
      </div>
    </section>
  );
}
