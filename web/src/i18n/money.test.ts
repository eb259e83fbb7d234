import { expect, test } from 'vitest';
import { formatMoney } from './money.ts';

test('formatMoney uses the decimals of ISO 4217', () => {
  const formatted = ['USD', 'JPY', 'KWD', 'RSD'].map((currency) => formatMoney(1990, currency).replace(/\s/, ' '));
  expect(formatted).toEqual(['US$19.90', 'JP¥1,990', 'KWD 1.990', 'RSD 19.90']);
});
