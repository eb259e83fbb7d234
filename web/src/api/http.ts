// HTTP transport for API calls. Used for sign-in and for users who are not yet allowed to open a
// WebSocket.

import { deviceInfo, localBackend, toApiError, ApiError, type Method, type Reply, type Request } from './socket.ts';
import { saveSession, randomId, session, type Session } from './session.ts';
import type { Installation, Tokens } from './types.gen.ts';

async function post<M extends Method>(
  method: M,
  request: Request<M>,
  token?: string,
  within = 15_000,
): Promise<Reply<M>> {
  const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
  const lost = () => {
    throw new ApiError('lost', '');
  };
  const answer = await fetch(`/v1/${method}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(request),
    signal: AbortSignal.timeout(within),
  }).catch(lost);
  const body = (await answer.json().catch(lost)) as Reply<M> & { code?: string; detail?: string };
  if (!answer.ok) throw await toApiError(body);
  return body;
}

/**
 * httpCall calls an API method as the signed-in user, refreshing an expired token once. It throws an
 * ApiError on failure or after a timeout of `within` ms.
 */
export const httpCall = <M extends Method>(method: M, request: Request<M>, within?: number): Promise<Reply<M>> =>
  (localBackend.route(method, request) as Promise<Reply<M>> | undefined) ?? httpCallServer(method, request, within);

/** httpCallServer is like httpCall, but bypasses the local backend. Only encryption/ may use it. */
export async function httpCallServer<M extends Method>(
  method: M,
  request: Request<M>,
  within?: number,
): Promise<Reply<M>> {
  if (method.startsWith('SignIn.')) return post(method, request);
  return post(method, request, session()?.token, within).catch(async (no: ApiError) => {
    if (no.code !== 'unauthorized' || !canRefreshToken()) throw no;
    return post(method, request, await refreshToken(), within);
  });
}

/** sharedStorage is localStorage, or an in-memory fallback if the browser blocks storage. */
export const sharedStorage: Record<string, string | undefined> = (() => {
  try {
    return localStorage;
  } catch {
    return {};
  }
})();

const secret = 'kith-installation';

/** signInTenant returns the session's tenant, or the `?tenant=` parameter. Otherwise, the server chooses. */
export const signInTenant = () => session()?.tenant ?? new URLSearchParams(location.search).get('tenant') ?? undefined;

/** installation returns the identity by which the server recognizes this browser, even after sign-out. */
export function installation(): Installation {
  const { model, os, app, network_type } = deviceInfo();
  return { secret: (sharedStorage[secret] ??= randomId()), tenant: signInTenant(), model, os, app, network_type };
}

/**
 * next returns the storage key for the request ID of the next token refresh. The key's presence also shows
 * that a refresh token exists, since scripts cannot see its HttpOnly cookie.
 */
const next = (who = session()) => `kith-refresh ${who?.user} ${who?.device}`;

/** canRefreshToken reports whether the session has a refresh token. Sessions from sign-in links do not. */
export const canRefreshToken = () => Boolean(sharedStorage[next()]);

export function acceptTokens(tokens: Tokens): Session {
  const who = saveSession(tokens.access_token!)!;
  sharedStorage[next(who)] = randomId();
  return who;
}

/**
 * refreshToken returns a new access token. Tabs refresh under a lock, and retries reuse the request ID.
 * Otherwise the server would detect refresh token reuse and treat it as theft.
 */
export function refreshToken(who = session()): Promise<string> {
  const name = next(who);
  const signedIn = sharedStorage[name];
  const ask = async () => {
    const storedId = sharedStorage[name] ?? randomId();
    const request_id = await unanswered(name, storedId).catch(() => storedId);
    const { tokens } = await post('SignIn.Refresh', {
      installation: { ...installation(), tenant: who?.tenant },
      user_id: who?.user,
      request_id,
    });
    await dropId(name);
    if (signedIn && !sharedStorage[name]) throw new ApiError('unauthorized', ''); // The user signed out during the refresh.
    return acceptTokens(tokens!).token;
  };
  return navigator.locks?.request(name, ask) ?? ask();
}

/**
 * unanswered returns the request ID of the pending refresh, storing `id` if there is none. It uses the
 * Cache API because another tab can acquire the lock before it sees a localStorage write. It throws if the
 * Cache API is unavailable, as on plain HTTP.
 */
async function unanswered(name: string, id: string): Promise<string> {
  const cache = await caches.open(name);
  const first = await cache.match('/');
  if (!first) await cache.put('/', new Response(id));
  return first?.text() ?? id;
}

const dropId = (name: string) => self.caches?.delete(name).catch(() => {}); // On failure the ID is reused, which is harmless.

function dropMark(name: string) {
  delete sharedStorage[name];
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
 * signOutDevice signs this device out. If the server is unreachable, it deletes the installation secret,
 * which makes the refresh cookie unusable.
 */
export async function signOutDevice() {
  const [mine, cookie] = [next(), canRefreshToken()];
  const told = httpCall('Devices.SignOut', { device_id: session()?.device })
    .then(dropCookie)
    .then(
      () => true,
      (no: ApiError) => no.code === 'unauthorized',
    );
  if (!(await Promise.race([told, new Promise((resolve) => setTimeout(resolve, signOutTimeout))])) && cookie)
    delete sharedStorage[secret];
  dropMark(mine);
}
