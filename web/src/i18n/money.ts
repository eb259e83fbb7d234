// Amounts of money, which the API gives in ISO 4217 minor units.

import type { LabeledPrice } from '@kith/sdk/types';
import { formatMoneyIn } from './currency.ts';
import { language } from './index.ts';

/** formatMoney formats minor units in the current language. */
export const formatMoney = (amount: number, currency: string) => formatMoneyIn(language.value, amount, currency);

export const totalOf = (prices: LabeledPrice[] = []) => prices.reduce((sum, { amount = 0 }) => sum + amount, 0);
