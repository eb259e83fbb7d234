import { expect, test } from 'vitest';
import { previewText } from './preview.ts';

test.each([
  ['CANCELED', 'Canceled call'],
  ['DECLINED', 'Declined call'],
  ['COMPLETED', 'Voice call'],
] as const)('the preview of a %s call', (outcome, want) => {
  expect(previewText({ content: { call: { outcome } } })).toBe(want);
});
