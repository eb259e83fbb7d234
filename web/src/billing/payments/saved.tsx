// Settings > Privacy > Delete payment data.

import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import { call } from '../../api/socket.ts';
import type { SavedPaymentDataResponse } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import { premium } from '../../store/premium.ts';
import { botUsername } from '../../store/dialog.ts';
import { Icon } from '../../ui/icons.tsx';
import { RowLabel } from '../../ui/rows.tsx';
import { closeSheet, openSheet, Sheet } from '../../ui/sheet.tsx';
import { checkoutForms, Footer, formatDetails, withPlus } from './fields.tsx';
import { strings } from './strings.ts';
import { clearDraft } from '../../components/form-drafts.ts';
import { useAction } from '../../store/action.ts';
import { usePolling } from '../../store/query.ts';
import { paymentPollInterval } from './polling.ts';

export const PaymentDataSetting = () => (
  <li>
    <button class="wide" aria-haspopup="dialog" onClick={() => openSheet(PaymentData)}>
      <RowLabel name={strings.deleteData} hint={strings.deleteDataRow} />
      <span class="value">
        <Icon name="next" small />
      </span>
    </button>
  </li>
);

function PaymentData() {
  const [saved, deleted] = [useSignal<SavedPaymentDataResponse | undefined>(undefined), useSignal(false)];
  const { busy, error, handler } = useAction();
  const fetch = () => call('Payments.Saved', {});
  const show = (reply: SavedPaymentDataResponse) => {
    saved.value = reply;
  };
  const forget = async () => {
    clearDraft(checkoutForms);
    await call('Payments.Forget', {});
    show(await fetch());
    deleted.value = true;
  };
  const { order_info, providers = [] } = saved.value ?? {};
  useEffect(() => void handler(() => fetch().then(show))(), []);
  useEffect(() => {
    // A checkout may have been paid. The provider's webhook makes up for a failed refresh.
    if (premium.value.state === 'AWAITING_CHECKOUT') httpCall('Premium.Refresh', {}).catch(() => {});
  }, []);
  const isDeleting = providers.some((p) => p.status === 'DELETING');
  usePolling(() => fetch().then(show), isDeleting, paymentPollInterval);
  const { state } = premium.value;
  const statuses: Record<string, string> = {
    SAVED: strings.cardsSaved,
    DELETING: strings.cardsDeleting,
    DELETED: strings.cardsDeleted,
    DELETION_FAILED: strings.cardsNotDeleted,
  };
  return (
    <Sheet title={strings.deleteData}>
      <div class="form scroll payment-form">
        <p class="soft">{strings.deleteDataHint}</p>
        {(state === 'RENEWING' || state === 'NOT_RENEWING') && <p class="soft">{strings.cancelsPremium}</p>}
        {state === 'PAST_DUE' && <p class="soft">{strings.cancelsUnpaidPremium}</p>}
        {saved.value && (
          <ul class="rows" aria-live="polite">
            <li>
              <RowLabel
                name={strings.savedDetails}
                hint={formatDetails(withPlus(order_info)) || strings.nothingSaved}
              />
            </li>
            {providers.map((p, i) => (
              <li key={i}>
                <RowLabel name={`${p.name} · @${botUsername(p.bot_id!)}`} hint={statuses[p.status!]} />
              </li>
            ))}
          </ul>
        )}
        <Footer error={error}>
          <button class="button" onClick={closeSheet}>
            {deleted.value ? strings.done : t.cancel}
          </button>
          {!deleted.value && (
            <button class="button bad" disabled={busy} onClick={handler(forget)}>
              {strings.delete}
            </button>
          )}
        </Footer>
      </div>
    </Sheet>
  );
}
