// Amounts of money, which the API gives in ISO 4217 minor units.

import type { LabeledPrice } from '@kith/sdk/types';
import { language } from './index.ts';
import { formatQuantity } from './locale.ts';

// Intl's own numbers of decimals follow local custom, and differ from ISO 4217 for currencies such as RSD.
const noDecimals = /BIF|CLP|DJF|GNF|ISK|JPY|KMF|KRW|PYG|RWF|UGX|VND|VUV|XAF|XOF|XPF/i;
const threeDecimals = /BHD|IQD|JOD|KWD|LYD|OMR|TND/i;

/** formatMoney formats minor units in the current language: 1999 USD is "$19.99". */
export function formatMoney(amount: number, currency: string): string {
  const decimals = noDecimals.test(currency) ? 0 : threeDecimals.test(currency) ? 3 : 2;
  return formatQuantity(amount / 10 ** decimals, language.value, {
    style: 'currency',
    currency,
    minimumFractionDigits: decimals,
    maximumFractionDigits: decimals,
  });
}

export const totalOf = (prices: LabeledPrice[] = []) => prices.reduce((sum, { amount = 0 }) => sum + amount, 0);
