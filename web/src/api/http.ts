// HTTP transport for API calls. Used for sign-in and for users who are not yet allowed to open a
// WebSocket.

import type { Auth } from '@kith/sdk';
import { requireSameSession, rotateToken } from '@kith/sdk/auth';
import { noResponse, post, responseError, withToken } from '@kith/sdk/http';
import { core } from './core.ts';
import { deviceInfo, toApiError, KithError, type Method, type Reply, type Request } from './socket.ts';
import { findSession, inPortal, saveSession, randomId, session, type Session } from './session.ts';
import type { Installation, Tokens } from '@kith/sdk/types';
import { nativeApp, serverOrigin, serverUrl } from './platform.ts';

/** throwTranslated rethrows an error from the SDK in the user's language. */
export async function throwTranslated(error: KithError): Promise<never> {
  throw await toApiError({ ...error, detail: error.code === 'offline' ? '' : error.message });
}

let refreshing: Promise<string> | undefined;

/** auth supplies the session's access token. Concurrent requests share one refresh. */
export const auth: Auth = {
  async getToken(refresh) {
    if (!refresh || !canRefreshToken()) return session()?.token ?? '';
    return (refreshing ??= refreshToken().finally(() => {
      refreshing = undefined;
    }));
  },
};

/**
 * httpCall calls an API method as the signed-in user, refreshing an expired token once. It throws an
 * KithError on failure or after a timeout of `within` ms.
 */
export const httpCall = <M extends Method>(method: M, request: Request<M>, within?: number): Promise<Reply<M>> =>
  (core.hooks.route?.(method, request) as Promise<Reply<M>> | undefined) ?? httpCallServer(method, request, within);

/** httpCallServer is like httpCall, but bypasses the route hook. Only encryption/ may use it. */
export async function httpCallServer<M extends Method>(
  method: M,
  request: Request<M>,
  within?: number,
): Promise<Reply<M>> {
  const send = (token?: string) => post(serverOrigin(), method, request, { token, timeout: within });
  return (/^(SignIn|InvitePreviews)\./.test(method) ? send() : withToken(auth, send)).catch(throwTranslated);
}

/** fetchSignedIn requests a path that is not an API method as the signed-in user. It throws a KithError on failure. */
export const fetchSignedIn = (
  path: string,
  init: RequestInit & { headers?: Record<string, string> },
): Promise<Response> =>
  withToken(auth, async (token) => {
    const headers = { ...init.headers, Authorization: `Bearer ${token}` };
    const response = await fetch(serverUrl(path), { ...init, headers }).catch((cause) =>
      Promise.reject(noResponse(cause)),
    );
    if (!response.ok) throw await responseError(response);
    return response;
  });

/** sharedStorage is localStorage, or an in-memory fallback if the browser blocks storage. */
export const sharedStorage: Record<string, string | undefined> = (() => {
  try {
    return localStorage ?? {};
  } catch {
    return {};
  }
})();

/** secrets holds the installation's secret, and what a refresh needs. */
const secrets = nativeApp?.secrets ?? {
  getItem: (key: string) => sharedStorage[key] ?? null,
  setItem: (key: string, value: string) => void (sharedStorage[key] = value),
  removeItem: (key: string) => void delete sharedStorage[key],
  flush: async () => {},
};

const secret = 'kith-installation';

/** signInTenant returns the session's tenant, or the `?tenant=` parameter. Otherwise, the server chooses. */
export const signInTenant = () =>
  inPortal ? 'developers' : (session()?.tenant ?? new URLSearchParams(location.search).get('tenant') ?? undefined);

/** installation returns the identity by which the server recognizes this browser, even after sign-out. */
export function installation(): Installation {
  const { model, os, app, network_type } = deviceInfo();
  if (!secrets.getItem(secret)) secrets.setItem(secret, randomId());
  return { secret: secrets.getItem(secret)!, tenant: signInTenant(), model, os, app, network_type };
}

/**
 * next returns the storage key for the request ID of the next token refresh. The key's presence also shows
 * that a refresh token exists, since scripts cannot see its HttpOnly cookie.
 */
const next = (who = session()) => `kith-refresh ${who?.user} ${who?.device}`;

/** tokenKey returns the storage key for a refresh token that is not in a cookie, as in the Kith app. */
const tokenKey = (name: string) => `${name} token`;

/** canRefreshToken reports whether the session has a refresh token. Sessions from sign-in links do not. */
export const canRefreshToken = () => Boolean(secrets.getItem(next()));

/** acceptTokens saves a session. If the tokens renew `current`, they must name its user, tenant and device. */
export function acceptTokens(tokens: Tokens, current?: Session): Session {
  if (current) requireSameSession(current, findSession(tokens.access_token ?? ''));
  const who = saveSession(tokens.access_token!)!;
  secrets.setItem(next(who), randomId());
  if (tokens.refresh_token) nativeApp?.secrets?.setItem(tokenKey(next(who)), tokens.refresh_token);
  return who;
}

/** refreshToken returns a new access token, using the session's refresh token. */
export function refreshToken(who = session()): Promise<string> {
  const name = next(who);
  const signedIn = secrets.getItem(name);
  return rotateToken(serverOrigin(), {
    lock: name,
    async load() {
      await secrets.flush(); // After a crash, an older token or request ID would look like theft.
      const storedId = secrets.getItem(name) ?? randomId();
      const refresh_token = secrets.getItem(tokenKey(name)) ?? undefined;
      const request_id = await unanswered(name, storedId).catch(() => storedId);
      return {
        installation: { ...installation(), tenant: who?.tenant },
        user_id: who?.user,
        request_id,
        refresh_token,
      };
    },
    async save(tokens) {
      await dropId(name);
      if (signedIn && !secrets.getItem(name)) throw new KithError('unauthorized', ''); // The user signed out during the refresh.
      acceptTokens(tokens, who);
    },
  }).catch(throwTranslated);
}

/**
 * unanswered returns the request ID of the pending refresh, storing `id` if there is none. It uses the
 * Cache API because another tab can acquire the lock before it sees a localStorage write. It throws if the
 * Cache API is unavailable, as on plain HTTP.
 *
 * A fixed ID would need no storage, but the server would then never detect a copy of the browser's profile.
 */
async function unanswered(name: string, id: string): Promise<string> {
  const cache = await caches.open(name);
  const first = await cache.match('/');
  if (!first) await cache.put('/', new Response(id));
  return first?.text() ?? id;
}

const dropId = (name: string) => self.caches?.delete(name).catch(() => {}); // On failure the ID is reused, which is harmless.

/** dropMark forgets that a session can be refreshed. */
export function dropMark(name = next()) {
  secrets.removeItem(name);
  secrets.removeItem(tokenKey(name));
  void dropId(name);
}

/**
 * dropCookie clears the refresh cookie of a signed-out device. Scripts cannot delete the cookie, so it
 * attempts a refresh, and the server deletes the cookie when rejecting it.
 */
export async function dropCookie() {
  const mine = next();
  if (canRefreshToken()) await refreshToken().catch(() => {});
  dropMark(mine);
}

/** How long to wait for the server, in ms, before signing out locally. */
const signOutTimeout = 2000;

/**
 * signOutDevice signs this device out. If the server is unreachable, or the page closes before it answers, it
 * deletes the installation secret, which makes the refresh cookie unusable.
 */
export async function signOutDevice() {
  const [mine, cookie] = [next(), canRefreshToken()];
  const told = httpCall('Devices.SignOut', { device_id: session()?.device })
    .then(dropCookie)
    .then(
      () => true,
      (error: KithError) => error.code === 'unauthorized',
    );
  const abandoned = new Promise<false>((resolve) => {
    setTimeout(resolve, signOutTimeout, false);
    addEventListener('pagehide', () => resolve(false));
  });
  if (!(await Promise.race([told, abandoned])) && cookie) secrets.removeItem(secret);
  dropMark(mine);
}
