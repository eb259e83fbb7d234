// The fields for the details that an invoice needs.

import type { Signal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import type { Invoice, OrderInfo, ShippingAddress } from '@kith/sdk/types';
import { countries } from '../../i18n/countries.ts';
import { Field } from './fields.tsx';
import { strings } from './strings.ts';

export function DetailFields({ invoice, info }: { invoice: Invoice; info: Signal<OrderInfo> }) {
  const bind = <K extends keyof OrderInfo>(key: K) => ({
    value: info.value[key],
    set(value: OrderInfo[K]) {
      info.value = { ...info.value, [key]: value };
    },
  });
  return (
    <>
      {invoice.need_name && <Field label={strings.name} autocomplete="name" {...bind('name')} />}
      {invoice.need_phone_number && (
        <Field label={strings.phone} type="tel" autocomplete="tel" {...bind('phone_number')} />
      )}
      {invoice.need_email && <Field label={strings.email} type="email" autocomplete="email" {...bind('email')} />}
      {invoice.need_shipping_address && <AddressFields {...bind('shipping_address')} />}
    </>
  );
}

function AddressFields({ value = {}, set }: { value?: ShippingAddress; set: (address: ShippingAddress) => void }) {
  const bind = (key: keyof ShippingAddress) => ({
    value: value[key],
    set: (text: string) => set({ ...value, [key]: text }),
  });
  const options = useMemo(countries, []);
  return (
    <div class="payment-address" role="group" aria-label={strings.shippingAddress}>
      <Field label={strings.street} autocomplete="address-line1" {...bind('street_line1')} />
      <Field label={strings.street2} autocomplete="address-line2" optional {...bind('street_line2')} />
      <Field label={strings.city} autocomplete="address-level2" {...bind('city')} />
      <Field label={strings.postCode} autocomplete="postal-code" optional {...bind('post_code')} />
      <Field label={strings.state} autocomplete="address-level1" optional {...bind('state')} />
      <label class="payment-field">
        <span class="small soft">{strings.country}</span>
        <span class="field">
          <select
            required
            autocomplete="country"
            value={value.country_code ?? ''}
            onChange={(e) => set({ ...value, country_code: e.currentTarget.value })}
          >
            <option value="" />
            {options.map(([code, name]) => (
              <option key={code} value={code}>
                {name}
              </option>
            ))}
          </select>
        </span>
      </label>
    </div>
  );
}
