// Translates the SDK's and the server's errors.

import { KithError, reasonExpired, type Problem } from '@kith/sdk';
import type { Catalog } from '../i18n/errors/catalog.ts';
import { language, locale, t, type Language } from '../i18n/index.ts';
import { toSentence } from '../i18n/sentence.ts';
import { nativeApp } from './platform.ts';

const catalogs: Record<Language, () => Promise<{ default: Catalog }>> = {
  en: () => import('../i18n/errors/en.ts'),
  ru: () => import('../i18n/errors/ru.ts'),
  zh: () => import('../i18n/errors/zh.ts'),
};

/** formatParam shows RFC 3339 times in the user's time zone, and other values unchanged. */
const formatParam = (value: string) =>
  /^\d{4}-.*Z$/.test(value) && Date.parse(value) ? new Date(value).toLocaleString(locale()) : value;

/** errorMessage returns an error as a sentence. It translates by the reason, and falls back to the English message. */
export async function errorMessage({ code, reason = '', detail = '', params }: Problem): Promise<string> {
  if (code === 'offline') return t.offline;
  if (reason === reasonExpired) return t.mayBeSent;
  // The server's English is fit for users, unless it names a field, a method or a policy key.
  const isReadable = language.value === 'en' && !params?.field && !/[A-Z]\w+\.[A-Z]|policy key/.test(detail);
  const catalog = isReadable ? undefined : (await catalogs[language.value]().catch(() => undefined))?.default;
  const text = nativeApp?.errorText?.(reason) ?? catalog?.texts[reason];
  const message =
    text?.replace(/{(\w+)}/g, (_, name) => (catalog?.params[name] ?? formatParam)(params?.[name] ?? '')) ?? detail;
  return toSentence(message, [params?.user_id, params?.username, params?.name]) || t.notLoadedWhy;
}

/** toApiError converts a server's error to one in the user's language. */
export async function toApiError(problem: Problem): Promise<KithError> {
  const { code = '', reason = '', params } = problem;
  return new KithError(code, await errorMessage(problem), { reason, params });
}
