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
import { strings } from '../../billing/payments/strings.ts';

export function PaymentMessage({ dialog, message }: { dialog: Dialog; message: Message }) {
  const { invoice, payment_receipt } = message.body.content!;
  if (!invoice) return <Receipt {...payment_receipt} />;
  const total = formatMoney(totalOf(invoice.prices), invoice.currency!);
  const markup = { rows: [{ buttons: [{ text: strings.pay(total), pay: true, style: 'primary' }] }] };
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
      {!message.body.markup && <InlineKeyboard dialog={dialog} message={{ ...message, body: { markup } }} />}
    </div>
  );
}

function Photo({ image, ...place }: { image: Image; conversation_id: number; seq: number }) {
  const { url } = useFile({ ref: image.media?.ref, ...place }, 'medium');
  const placeholder = useBlur(image.blur);
  return <img src={url ?? placeholder} alt="" draggable={false} />;
}

const Receipt = ({ title, order_id, test }: PaymentReceipt) => (
  <div class="payment-card">
    <span class="payment-line">
      <Icon name="check" small />
      <b>{strings.paid}</b>
      {test && <span class="chip warn">{strings.test}</span>}
    </span>
    <span dir="auto">{title}</span>
    <span class="small soft">{`${strings.orderId}\n${order_id}`}</span>
  </div>
);
