import { formatQuantity } from './locale.ts';

// Intl's own numbers of decimals follow local custom, and differ from ISO 4217 for currencies such as RSD.
const noDecimals = /BIF|CLP|DJF|GNF|ISK|JPY|KMF|KRW|PYG|RWF|UGX|VND|VUV|XAF|XOF|XPF/i;
const threeDecimals = /BHD|IQD|JOD|KWD|LYD|OMR|TND/i;

/** formatMoneyIn formats minor units in a language: 1999 USD is "$19.99". */
export function formatMoneyIn(language: string, amount: number, currency: string): string {
  const decimals = noDecimals.test(currency) ? 0 : threeDecimals.test(currency) ? 3 : 2;
  return formatQuantity(amount / 10 ** decimals, language, {
    style: 'currency',
    currency,
    minimumFractionDigits: decimals,
    maximumFractionDigits: decimals,
  });
}
