import { afterEach, expect, test } from 'vitest';
import { language } from '../i18n/index.ts';
import { errorMessage, toApiError } from './errors.ts';

afterEach(() => {
  language.value = 'en';
});

test.each([
  ['your account is limited', {}, 'Your account is limited.'],
  ['Already a sentence.', {}, 'Already a sentence.'],
  ['ann no longer needs a guardian', { user_id: 'ann' }, 'ann no longer needs a guardian.'],
  ['the model is not responding', { service: 'the model' }, 'The model is not responding.'],
  ['number_lost must be true or false', {}, 'number_lost must be true or false.'],
  ['', {}, 'Check your connection and try again.'],
])('%j becomes a sentence', async (detail, params, want) => {
  expect(await errorMessage({ code: 'invalid', detail, params })).toBe(want);
});

test.each([
  ['ru', 'Слишком много запросов; повторите через несколько секунд.'],
  ['zh', '请求过于频繁，请稍后重试。'],
] as const)('an error is a sentence in %s', async (code, want) => {
  language.value = code;
  const error = await toApiError({ code: 'exhausted', reason: 'rate_limited', detail: 'too many requests' });
  expect(error.message).toBe(want);
});
