// The progress or result of an order.

import type { Order } from '@kith/sdk/types';
import { t } from '../../i18n/index.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { closeSheet } from '../../ui/sheet.tsx';
import { strings } from './strings.ts';

export function OrderStatus({ order, restart }: { order: Order; restart: () => void }) {
  const [icon, title, ...lines] = describe(order);
  return (
    <>
      <div
        class={`empty-state scroll payment-status checkout-step ${order.failure ? 'bad' : ''}`}
        role="status"
        tabIndex={-1}
      >
        <Icon name={icon} />
        <h2>{title}</h2>
        {lines.map((line) => (
          <p key={line} class="soft" dir="auto">
            {line}
          </p>
        ))}
      </div>
      <footer class="form-actions">
        {(order.failure || order.url) && (
          <button class="button" onClick={restart}>
            {order.failure ? strings.tryAgain : strings.back}
          </button>
        )}
        {order.url ? (
          <a class="button main" href={order.url} target="_blank" rel="noopener noreferrer">
            {strings.openPage}
          </a>
        ) : (
          <button class="button main" onClick={closeSheet}>
            {order.state === 'PAID' ? strings.done : t.close}
          </button>
        )}
      </footer>
    </>
  );
}

function describe({ state, failure, error_message }: Order): [icon: IconName, title: string, ...lines: string[]] {
  if (state === 'REFUNDED') return ['check', strings.refunded, strings.notDelivered];
  switch (failure ?? state) {
    case 'AWAITING_SHIPPING':
      return ['clock', strings.awaitingShipping];
    case 'AWAITING_PAYMENT':
      return ['clock', strings.awaitingPayment, strings.awaitingPaymentHint];
    case 'AWAITING_APPROVAL':
    case 'CAPTURING':
      return ['clock', strings.confirming, strings.confirmingHint];
    case 'PAID':
      return ['check', strings.paid, strings.paidHint];
    case 'ABANDONED':
      return ['warn', strings.failed, strings.abandoned, strings.notCharged];
    case 'BOT_DECLINED':
      return ['warn', strings.failed, error_message!, strings.notCharged];
    case 'BOT_TIMEOUT':
      return ['warn', strings.failed, strings.botTimeout, strings.notCharged];
    case 'NOT_DELIVERED':
      return ['clock', strings.failed, strings.notDelivered, strings.refunding];
    case 'PAYMENT_FAILED':
      return ['warn', strings.failed, strings.paymentFailed, strings.notCharged];
    default:
      return ['warn', strings.failed, strings.resultUnknown];
  }
}
