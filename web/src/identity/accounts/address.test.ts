import { expect, test } from 'vitest';
import { addressKind } from './address.ts';

test.each([
  ['MAIL', ['ann@bücher.example', 'r&d@example.org', 'ａｎｎ＠例え。テスト', '+ann@example.org\u00a0']],
  ['PHONE', ['+49 30/23125-101', '\u202a+1 (202) 555\u20110143\u202c', '＋１ ２０２', '(+44) 20', '०२० ७९४६ ०१२३']],
  [undefined, ['ann', '@ann', '\u200e@ann', '2fast', '12345']],
])('addressKind returns %s', (kind, inputs) => {
  for (const typed of inputs) expect(addressKind(typed), typed).toBe(kind);
});
