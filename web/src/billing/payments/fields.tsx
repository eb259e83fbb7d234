// Parts of the payment forms.

import type { ComponentChildren } from 'preact';
import type { OrderInfo } from '@kith/sdk/types';
import './payments.css';

interface FieldProps {
  label: string;
  value?: string;
  set: (value: string) => void;
  autocomplete: string;
  type?: 'text' | 'tel' | 'email' | 'password';
  optional?: boolean;
}

export const Field = ({ label, value = '', set, optional, type, autocomplete }: FieldProps) => (
  <label class="payment-field">
    <span class="small soft">{label}</span>
    <span class="field">
      <input
        type={type as 'text'} // Preact's types reject a union here.
        autocomplete={autocomplete}
        dir="auto"
        required={!optional}
        value={value}
        onInput={(e) => set(e.currentTarget.value)}
      />
    </span>
  </label>
);

/** Footer shows a form's error above its buttons. */
export const Footer = ({ error, children }: { error?: string; children: ComponentChildren }) => (
  <>
    <p class="small error-text" role="alert">
      {error}
    </p>
    <footer class="form-actions">{children}</footer>
  </>
);

/** withPlus restores the plus sign of a saved phone number. */
export const withPlus = (info: OrderInfo = {}): OrderInfo => ({
  ...info,
  phone_number: info.phone_number && `+${info.phone_number}`,
});

/** checkoutForms is the common prefix of the drafts of all checkouts. */
export const checkoutForms = 'checkout';

/** Matches the 13 or more digits of a card number, unless they follow the plus sign of a phone number. */
const cardNumber = /(^|[^+\d\s().-])[\s().-]*(\d[\s.-]*){13}/;

/** withoutCardNumbers omits each field into which the user may have typed a card number by mistake. */
export const withoutCardNumbers = (info: OrderInfo): OrderInfo =>
  JSON.parse(
    JSON.stringify(info, (_, value) => (typeof value === 'string' && cardNumber.test(value) ? undefined : value)),
  );

export const formatDetails = ({ name, phone_number, email, shipping_address: a = {} }: OrderInfo) =>
  [name, a.street_line1, a.street_line2, a.city, a.state, a.post_code, a.country_code, phone_number, email]
    .filter(Boolean)
    .join(', ');
