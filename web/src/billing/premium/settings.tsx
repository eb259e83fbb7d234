// Settings > Premium: the subscription and what it includes.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import { canPurchase } from '../../api/platform.ts';
import type { GetPremiumResponse } from '@kith/sdk/types';
import { cachedFormatter, t } from '../../i18n/index.ts';
import { formatMoney } from '../../i18n/money.ts';
import { lastError } from '../../store/outbox.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel, Rows } from '../../ui/rows.tsx';
import { confirm } from '../../ui/sheet.tsx';
import { formatLimit } from './prompts.tsx';
import { premium } from '../../store/premium.ts';
import { purposes } from '../../store/consents.ts';
import { strings } from './strings.ts';

/** billingTimeout (ms) exceeds the server's wait for the payment provider. */
const billingTimeout = 25_000;

export function PremiumSettings() {
  const status = premium.value;
  useEffect(() => {
    premium.refresh(); // Expiry sends no event.
    // The provider's webhook makes up for a failed refresh.
    if (status.state === 'AWAITING_CHECKOUT') httpCall('Premium.Refresh', {}, billingTimeout).catch(() => {});
  }, [status.state]);
  if (!status.enabled) return null;
  const translates = purposes.value.includes('translation');
  return (
    <>
      <Subscription status={status} />
      <h2>{strings.included}</h2>
      <Rows>
        {status.removes_ads && <Feature name="noAds" />}
        {translates && <Feature name="translation" />}
        {purposes.value.includes('transcription') && <Feature name="transcription" />}
        {status.limits
          ?.filter((limit) => translates || limit.name !== 'translated_chars_per_day')
          .map((limit) => (
            <li key={limit.name}>
              <RowLabel
                name={strings.limits[limit.name!] ?? limit.name!}
                hint={strings.insteadOf(formatLimit(limit, 'premium'), formatLimit(limit, 'standard'))}
              />
              <Icon name="check" small />
            </li>
          ))}
      </Rows>
    </>
  );
}

const Feature = ({ name }: { name: keyof typeof strings.features }) => (
  <li>
    <RowLabel {...strings.features[name]} />
    <Icon name="check" small />
  </li>
);

function describe({ active, state, until, price, currency, interval }: GetPremiumResponse) {
  if (active) {
    const date = cachedFormatter(until!, 'premium', { dateStyle: 'long' });
    return { name: strings.active, hint: state === 'RENEWING' ? strings.renewsOn(date) : strings.endsOn(date) };
  }
  if (!price || !canPurchase()) return { name: strings.inactive, hint: strings.notForSale };
  return {
    name: (interval === 'year' ? strings.perYear : strings.perMonth)(formatMoney(price, currency!)),
    hint: state === 'PAST_DUE' ? strings.pastDue : strings.terms,
  };
}

function Subscription({ status }: { status: GetPremiumResponse }) {
  const busy = useSignal(false);
  const run = async (request: Promise<unknown>) => {
    busy.value = true;
    await request.catch((error: Error) => {
      lastError.value = error.message || t.offline;
    });
    busy.value = false;
  };
  const subscribe = () =>
    run(httpCall('Premium.Subscribe', {}, billingTimeout).then(({ url }) => location.assign(url!)));
  const setRenewal = (renews: boolean) => run(httpCall('Premium.SetRenewal', { renews }, billingTimeout));
  const cancel = () =>
    confirm(strings.cancelQuestion, strings.cancelHint, strings.stopRenewing, () => void setRenewal(false));
  return (
    <Rows>
      <li>
        <RowLabel {...describe(status)} />
        {!status.active && status.price && canPurchase() && (
          <button class="button main" disabled={busy.value} onClick={subscribe}>
            {strings.subscribe}
          </button>
        )}
        {status.active && status.state === 'NOT_RENEWING' && canPurchase() && (
          <button class="button" disabled={busy.value} onClick={() => setRenewal(true)}>
            {strings.resume}
          </button>
        )}
      </li>
      {(status.state === 'RENEWING' || status.state === 'PAST_DUE') && (
        <li>
          <button class="button" disabled={busy.value} onClick={cancel}>
            {strings.cancel}
          </button>
        </li>
      )}
    </Rows>
  );
}
