// Translates the SDK's and the server's errors.

import { KithError, reasonExpired, type Problem } from '@kith/sdk';
import { language, locale, t } from '../i18n/index.ts';
import { toSentence } from '../i18n/sentence.ts';
import { nativeApp } from './platform.ts';

const errorTexts: Record<string, () => Promise<{ default: Record<string, string> }>> = {
  ru: () => import('../i18n/errors/ru.json'),
  zh: () => import('../i18n/errors/zh.json'),
};

/** formatParam shows RFC 3339 times in the user's time zone, and other values unchanged. */
const formatParam = (value = '') =>
  /^\d{4}-.*Z$/.test(value) && Date.parse(value) ? new Date(value).toLocaleString(locale()) : value;

/** errorMessage returns an error as a sentence. It translates by the reason, and falls back to the English message. */
export async function errorMessage({ code, reason = '', detail = '', params }: Problem): Promise<string> {
  if (code === 'offline') return t.offline;
  if (reason === reasonExpired) return t.mayBeSent;
  const texts = await errorTexts[language.value]?.().catch(() => undefined);
  const text = nativeApp?.errorText?.(reason) ?? texts?.default[reason];
  const message = text?.replace(/{(\w+)}/g, (_, name) => formatParam(params?.[name])) ?? detail;
  return toSentence(message, [params?.user_id, params?.username, params?.name]) || t.notLoadedWhy;
}

/** toApiError converts a server's error to one in the user's language. */
export async function toApiError(problem: Problem): Promise<KithError> {
  const { code = '', reason = '', params } = problem;
  return new KithError(code, await errorMessage(problem), { reason, params });
}
