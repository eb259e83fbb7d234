// An app's plan and subscription.

import { useEffect } from 'preact/hooks';
import type { AppItem, AppPlan } from '@kith/sdk/types';
import { formatMoney } from '../../i18n/money.ts';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { ActionButton, Empty, PageHeader, showError } from './components.tsx';
import { command, formatLongDate, planTitle, type AppPageProps } from './state.ts';
import { strings } from './strings.ts';
import { formatAmount, quotaName } from './usage.tsx';

const isSubscribed = ({ billing }: AppItem) =>
  billing === 'RENEWING' || billing === 'NOT_RENEWING' || billing === 'PAST_DUE';

export function Billing({ app, plans }: AppPageProps) {
  useEffect(() => {
    // The provider's webhook makes up for a failed refresh.
    if (app.billing === 'AWAITING_CHECKOUT') command('Apps.Refresh', { app: app.app }).catch(() => {});
  }, []);
  return (
    <>
      <PageHeader title={strings.pages.plan} intro={strings.billingIntro} />
      {isSubscribed(app) && <Subscription app={app} title={planTitle(app, plans) ?? ''} />}
      {!plans.length && <Empty icon="star" text={strings.noPlans} />}
      <div class="portal-plans">
        {plans.map((plan) => (
          <Plan key={plan.name} app={app} plan={plan} />
        ))}
      </div>
      {isSubscribed(app) && <p class="small soft">{strings.changePlanHint}</p>}
    </>
  );
}

function Subscription({ app: { app, billing, paid_until }, title }: { app: AppItem; title: string }) {
  const date = formatLongDate(paid_until);
  const setRenewal = (renews: boolean) => command('Apps.SetRenewal', { app, renews });
  const cancel = () =>
    confirm(strings.cancelSubscription, strings.cancelHint, strings.stopRenewing, () =>
      setRenewal(false).catch(showError),
    );
  const ending = billing === 'NOT_RENEWING';
  return (
    <Rows>
      <li>
        <RowLabel
          name={title}
          hint={billing === 'PAST_DUE' ? '' : (ending ? strings.endsOn : strings.renewsOn)(date)}
        />
        {ending ? (
          <ActionButton action={() => setRenewal(true)}>{strings.resume}</ActionButton>
        ) : (
          <button class="button" onClick={cancel}>
            {strings.cancelSubscription}
          </button>
        )}
      </li>
    </Rows>
  );
}

function Plan({ app, plan }: { app: AppItem; plan: AppPlan }) {
  const current = plan.name === app.plan;
  const subscribe = async () =>
    location.assign((await command('Apps.Subscribe', { app: app.app, plan: plan.name })).url!);
  return (
    <section class="card" aria-label={plan.title} aria-current={current}>
      <header class="portal-header">
        <h2 class="grow">{plan.title}</h2>
        {current && <span class="chip on">{strings.currentPlan}</span>}
      </header>
      <p>
        <b class="portal-figure">{plan.price ? formatMoney(plan.price, plan.currency!) : strings.noCharge}</b>{' '}
        {plan.price && <span class="soft">{plan.interval === 'year' ? strings.perYear : strings.perMonth}</span>}
      </p>
      <dl>
        {plan.quotas?.map((quota) => (
          <div key={quota.name}>
            <dt class="grow soft">{quotaName(quota)}</dt>
            <dd>{quota.limit ? formatAmount(quota.name, quota.limit) : strings.unlimited}</dd>
          </div>
        ))}
      </dl>
      {plan.price && !current && !isSubscribed(app) && (
        <ActionButton look="main" action={subscribe}>
          {strings.upgrade(plan.title!)}
        </ActionButton>
      )}
    </section>
  );
}
