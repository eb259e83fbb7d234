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

test.each([
  ['en', 'You cannot do this in this app.'],
  ['ru', 'В этом приложении такое действие недоступно.'],
  ['zh', '你无法在此应用中执行此操作。'],
] as const)('a refusal by the policy names no policy key in %s', async (code, want) => {
  language.value = code;
  const key = 'users_create_chats';
  const detail = `only the app's backend can do this, because the policy key ${key} is off`;
  expect(await errorMessage({ code: 'denied', reason: 'server_key_only', detail, params: { key } })).toBe(want);
});

const invalid = (field: string, requirement: string) => ({
  reason: 'field_invalid',
  detail: `${field} ${requirement}`,
  params: { field, requirement },
});
const refused = (right: string) => ({
  reason: 'right_requires_admin',
  detail: 'only admins can send links here',
  params: { right },
});

test.each([
  ['en', invalid('due_at', 'must be within the next year'), 'The due date must be within the next year.'],
  ['en', invalid('settings.time_zone', 'must be an IANA time zone'), 'The time zone is not valid.'],
  ['en', invalid('max_uses', 'cannot be combined with needs_approval'), 'A value is not valid.'],
  ['en', { reason: 'field_required', params: { field: 'user_ids' } }, 'A value is missing.'],
  ['en', { reason: 'age_declaration_required', detail: 'call Ages.Declare' }, 'Enter your date of birth to continue.'],
  ['en', refused('SEND_LINKS'), 'Only admins can send links here.'],
  ['ru', invalid('due_at', 'must be within the next year'), 'Недопустимое значение; проверьте срок.'],
  ['ru', invalid('max_uses', 'is wrong'), 'Недопустимое значение; проверьте все поля.'],
  ['ru', refused('SEND_LINKS'), 'Только администраторы могут отправлять здесь ссылки.'],
  ['ru', refused('A_NEWER_RIGHT'), 'Только администраторы могут выполнять это действие.'],
  ['zh', invalid('title', 'must be a single line'), '内容无效，请检查标题。'],
  ['zh', refused('SEND_LINKS'), '只有管理员可以在此发送链接。'],
] as const)('an error in %s names things as the screens do: %j', async (code, problem, want) => {
  language.value = code;
  expect(await errorMessage({ code: 'invalid', ...problem })).toBe(want);
});
