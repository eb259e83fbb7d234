// Invoices and receipts in a chat.

import type { Image, PaymentReceipt } from '@kith/sdk/types';
import { useBlur } from '../../messaging/files/common.tsx';
import { useFile } from '../../messaging/files/fetch.ts';
import { t } from '../../i18n/index.ts';
import type { Dialog } from '../../store/dialog.ts';
import type { Message } from '@kith/sdk/log';
import { Icon } from '../../ui/icons.tsx';
import { InlineKeyboard } from './keyboard.tsx';
import { formatMoney, totalOf } from '../../i18n/money.ts';
import '../../billing/payments/payments.css';
import { log, person } from '../../store/state.ts';
import { strings } from '../../billing/payments/strings.ts';

export function PaymentMessage({ dialog, message }: { dialog: Dialog; message: Message }) {
  const { invoice, payment_receipt } = message.body.content!;
  if (!invoice) return <Receipt {...payment_receipt} />;
  const total = formatMoney(totalOf(invoice.prices), invoice.currency!);
  const text = isPaid(dialog.conversation_id!, message.seq) ? strings.payAgain : strings.pay(total);
  const markup = { rows: [{ buttons: [{ text, pay: true, style: 'primary' }] }] };
  return (
    <div class="payment-card">
      {invoice.photo && <Photo image={invoice.photo} conversation_id={dialog.conversation_id!} seq={message.seq} />}
      <b dir="auto">{invoice.title}</b>
      <span dir="auto">{invoice.description}</span>
      <span class="payment-line">
        <b>{total}</b>
        <span class="soft">{t.invoice}</span>
        {invoice.test && <span class="chip warn">{strings.test}</span>}
      </span>
      {!message.body.markup && !person(invoice.bot_id!).gone && (
        <InlineKeyboard dialog={dialog} message={{ ...message, body: { markup } }} />
      )}
    </div>
  );
}

/** isPaid reports whether the loaded messages have a receipt for an invoice that was not refunded. */
function isPaid(conversation: number, seq: number) {
  const receipts = log(conversation).value.rows.flatMap((row) => (row as Message).body?.content?.payment_receipt ?? []);
  const own = receipts.filter((r) => r.invoice_seq === seq);
  return own.some((r) => !own.some((other) => other.order_id === r.order_id && other.refunded));
}

function Photo({ image, ...place }: { image: Image; conversation_id: number; seq: number }) {
  const { url } = useFile({ ref: image.media?.ref, ...place }, 'medium');
  const placeholder = useBlur(image.blur);
  return <img src={url ?? placeholder} alt="" draggable={false} />;
}

function Receipt({ title, order_id, test, currency, amount = 0, shipping, refunded }: PaymentReceipt) {
  const line = (label: string, value: number) => (
    <span class="payment-price">
      <span class="soft">{label}</span>
      <span class="num">{formatMoney(value, currency!)}</span>
    </span>
  );
  return (
    <div class="payment-card">
      <span class="payment-line">
        <Icon name="check" small />
        <b>{refunded ? strings.refunded : strings.paid}</b>
        {test && <span class="chip warn">{strings.test}</span>}
      </span>
      <span dir="auto">{title}</span>
      {refunded && <span class="small soft">{strings.notDelivered}</span>}
      {shipping && !refunded && line(strings.shipping, shipping)}
      {currency && line(strings.charged, amount)}
      {refunded && line(strings.returned, amount)}
      <span class="small soft">{`${strings.orderId}\n${order_id}`}</span>
    </div>
  );
}
