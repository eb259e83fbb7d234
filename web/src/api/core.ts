// The app's one instance of the SDK core, adapted to the browser and to the user's language.

import { KithError, type Problem } from '@kith/sdk';
import { codeExpired, codeSignedOut, createCore, reasonExpired, revokedReasons } from '@kith/sdk/core';
import { language, t, locale } from '../i18n/index.ts';
import { pins } from '../store/encrypted.ts';
import { autosave, load, save } from '../store/persist.ts';
import { serverNow } from '../store/time.ts';
import { nativeApp, serverOrigin } from './platform.ts';

/** codeRestored is the close code for a session that a restore of the server has ended. The server does not send it. */
export const codeRestored = 4599;
/** codeSessionAge is like codeRestored, for a session that an identity provider has not confirmed in time. */
export const codeSessionAge = 4598;

export const core = createCore({
  url: serverOrigin(),
  device: deviceInfo,
  getToken,
  storage: {
    read: load,
    write: async (changes) => void (await Promise.all(changes.map((change) => save(...change)))),
  },
  autosave,
  pins,
  now: () => Date.now(),
  serverNow,
  toError: toApiError,
  onError: (error) => reportError(error),
});

const errorTexts: Record<string, () => Promise<{ default: Record<string, string> }>> = {
  ru: () => import('../i18n/errors/ru.json'),
  zh: () => import('../i18n/errors/zh.json'),
};

/** formatParam shows RFC 3339 times in the user's time zone, and other values unchanged. */
const formatParam = (value = '') =>
  /^\d{4}-.*Z$/.test(value) && Date.parse(value) ? new Date(value).toLocaleString(locale()) : value;

/** toApiError translates a server error by its reason. Without a translation, it uses the server's English message. */
export async function toApiError({ code = '', reason = '', detail = '', params }: Problem): Promise<KithError> {
  if (code === 'offline') return new KithError(code, t.offline);
  if (reason === reasonExpired) return new KithError(code, t.mayBeSent, { reason });
  const texts = await errorTexts[language.value]?.().catch(() => undefined);
  const text = nativeApp?.errorText?.(reason) ?? texts?.default[reason];
  const message = text?.replace(/{(\w+)}/g, (_, name) => formatParam(params?.[name]));
  return new KithError(code, message ?? detail, { reason, params });
}

/**
 * The SDK calls getToken when the token expires. It retries if getToken throws, and disconnects if the
 * result is empty.
 */
async function getToken(): Promise<string> {
  const { refreshToken, canRefreshToken } = await import('./http.ts');
  const end = (code: number) => {
    core.connection.closeCode.value = code;
    return '';
  };
  return !canRefreshToken()
    ? end(codeExpired)
    : refreshToken().catch((error: KithError) => {
        if (error.code !== 'unauthorized') throw error;
        if (error.reason === 'sign_in_required')
          return end(error.params?.cause === 'session_age' ? codeSessionAge : codeRestored);
        // A lost or expired cookie erases nothing. Without a reason, the user has signed out during the refresh.
        return end(!error.reason || revokedReasons.includes(error.reason) ? codeSignedOut : codeExpired);
      });
}

/** deviceInfo describes this browser for the user's device list. */
export function deviceInfo() {
  const agent = navigator.userAgent;
  const first = (names: string[]) => names.find((name) => agent.includes(name));
  const browser = first(['Edg', 'OPR', 'Firefox', 'Chrome', 'Safari']) ?? 'Browser';
  const model = { Edg: 'Edge', OPR: 'Opera' }[browser] ?? browser;
  const os = first(['Android', 'iPhone', 'iPad', 'Windows', 'Mac OS', 'CrOS', 'Linux']) ?? '';
  // Only some mobile browsers report the network type, and none reports the carrier.
  const type = (navigator as { connection?: { type?: string } }).connection?.type;
  const network_type = ['wifi', 'cellular', 'ethernet', 'bluetooth'].find((known) => known === type);
  return { model, os, sdk: 'centrifuge-js', app: 'Kith web', network_type, ...nativeApp?.device };
}
