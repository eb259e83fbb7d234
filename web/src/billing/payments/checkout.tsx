// The checkout sheet. Its step follows the state of the order.

import { type Signal, useSignal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { httpCall } from '../../api/http.ts';
import { nativeApp } from '../../api/platform.ts';
import { call } from '../../api/socket.ts';
import type { Invoice, LabeledPrice, Order, OrderInfo, PaymentFormRequest, PaymentFormResponse } from '@kith/sdk/types';
import { botUsername } from '../../store/dialog.ts';
import { Radio, Switch } from '../../ui/rows.tsx';
import { openSheet, Sheet } from '../../ui/sheet.tsx';
import { DetailFields } from './details.tsx';
import { checkoutForms, Footer, withoutCardNumbers, withPlus } from './fields.tsx';
import { formatMoney, totalOf } from '../../i18n/money.ts';
import { OrderStatus } from './status.tsx';
import { strings } from './strings.ts';
import { clearDraft, useDraft } from '../../components/form-drafts.ts';
import { useAction } from '../../store/action.ts';
import { usePolling } from '../../store/query.ts';
import { paymentPollInterval } from './polling.ts';

/** openCheckout opens the sheet for an invoice, and resumes a payment that is in progress. */
export async function openCheckout(message: PaymentFormRequest) {
  const form = await call('Payments.Form', message);
  openSheet(() => <Checkout message={message} form={form} />);
}

const isWaiting = (order?: Order) =>
  Boolean(order && !order.failure && order.state !== 'READY' && order.state !== 'PAID');

function Checkout({ message, form }: { message: PaymentFormRequest; form: PaymentFormResponse }) {
  const order = useSignal(isWaiting(form.last_order) ? form.last_order : undefined);
  const draft = `${checkoutForms}/${message.conversation_id} ${message.seq}`;
  const info = useDraft(draft, 'info', withPlus(form.saved_info), false, withoutCardNumbers);
  const save = useDraft(draft, 'save', Boolean(form.saved_info));
  const show = (next?: Order) => {
    order.value = next;
    if (next?.state === 'AWAITING_PAYMENT' || next?.state === 'PAID') clearDraft(draft);
  };
  const order_id = order.value?.order_id;
  const refetchOrder = async () => {
    const reply = await call('Payments.GetOrder', { order_id });
    if (isWaiting(order.value) && order.value?.order_id === order_id) show(reply.order);
  };
  usePolling(refetchOrder, isWaiting(order.value), paymentPollInterval);
  useLayoutEffect(focusStep, [order.value?.state, order.value?.failure]);
  const begin = async () =>
    show((await call('Payments.Begin', { ...message, order_info: info.value, save: save.value })).order);
  return (
    <Sheet title={strings.checkout}>
      {!order.value ? (
        <Details form={form} info={info} save={save} submit={begin} />
      ) : order.value.state === 'READY' ? (
        <Review form={form} order={order.value} show={show} />
      ) : (
        <OrderStatus order={order.value} restart={() => show()} />
      )}
    </Sheet>
  );
}

/**
 * focusStep focuses the current step, because the button that led to it is gone. It does not focus the step's main
 * button, where a repeated Enter would pay.
 */
function focusStep() {
  document.querySelector<HTMLElement>('.checkout-step')?.focus();
}

interface DetailsProps {
  form: PaymentFormResponse;
  info: Signal<OrderInfo>;
  save: Signal<boolean>;
  submit: () => Promise<void>;
}

function Details({ form: { invoice = {}, last_order }, info, save, submit }: DetailsProps) {
  const { busy, error, handler } = useAction();
  const setSave = (on: boolean) => {
    save.value = on;
  };
  return (
    <form class="form scroll payment-form checkout-step" tabIndex={-1} onSubmit={handler(submit)}>
      <Price label={invoice.title} amount={totalOf(invoice.prices)} invoice={invoice} strong />
      {last_order?.state === 'PAID' && <p class="small payment-notice">{strings.alreadyPaid}</p>}
      <DetailFields invoice={invoice} info={info} />
      <ul class="rows">
        <Switch name={strings.save} hint={strings.saveHint} on={save.value} set={setSave} />
      </ul>
      <p class="small soft">{strings.sellerNotice(`@${botUsername(invoice.bot_id!)}`)}</p>
      <Footer error={error}>
        <button class="button main" disabled={busy}>
          {strings.next}
        </button>
      </Footer>
    </form>
  );
}

interface ReviewProps {
  form: PaymentFormResponse;
  order: Order;
  show: (order?: Order) => void;
}

function Review({ form: { invoice = {}, provider }, order, show }: ReviewProps) {
  const { busy, error, handler } = useAction();
  const shipping = useSignal(order.shipping_options?.[0]);
  const prices = [...invoice.prices!, ...(shipping.value?.prices ?? [])];
  const pay = async () =>
    show({ ...order, state: 'AWAITING_PAYMENT', url: await openPaymentPage(order, shipping.value?.id) });
  return (
    <form class="form scroll payment-form checkout-step" tabIndex={-1} onSubmit={handler(pay)}>
      {order.shipping_options && (
        <>
          <h3>{strings.shippingMethod}</h3>
          <ul class="rows">
            {order.shipping_options.map((option) => (
              <Radio
                key={option.id}
                group="shipping"
                name={option.title!}
                hint={formatMoney(totalOf(option.prices), invoice.currency!)}
                on={option === shipping.value}
                choose={() => {
                  shipping.value = option;
                }}
              />
            ))}
          </ul>
        </>
      )}
      {prices.map((price, i) => (
        <Price key={i} {...price} invoice={invoice} />
      ))}
      <Price label={strings.total} amount={totalOf(prices)} invoice={invoice} strong />
      {invoice.test && <p class="small payment-notice">{strings.testHint}</p>}
      <p class="small soft">{strings.providerNotice(provider!)}</p>
      <p class="small soft">{strings.refundNotice}</p>
      <Footer error={error}>
        <button type="button" class="button" disabled={busy} onClick={() => show()}>
          {strings.back}
        </button>
        <button class="button main" disabled={busy}>
          {strings.pay(formatMoney(totalOf(prices), invoice.currency!))}
        </button>
      </Footer>
    </form>
  );
}

/** openPaymentPage returns the page's URL. It opens the tab first, because browsers allow that only during a click. */
async function openPaymentPage({ order_id }: Order, shipping_option_id?: string) {
  const tab = nativeApp ? null : window.open(); // Android's web view would open the blank page in place of the app.
  if (tab) tab.opener = null;
  try {
    const { url } = await httpCall('Payments.Checkout', { order_id, shipping_option_id });
    if (tab) tab.location.replace(url!);
    else window.open(url, '_blank', 'noopener');
    return url;
  } catch (error) {
    tab?.close();
    throw error;
  }
}

const Price = ({ label, amount = 0, invoice, strong }: LabeledPrice & { invoice: Invoice; strong?: boolean }) => (
  <p class={strong ? 'payment-price strong' : 'payment-price soft'}>
    <span dir="auto">{label}</span>
    <span class="num">{formatMoney(amount, invoice.currency!)}</span>
  </p>
);
