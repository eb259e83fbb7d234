// The way to the server without a socket: for signing in, and for people who may not open one yet.

import { deviceInfo, toApiError, ApiError, type Method, type Reply, type Request } from './socket.ts';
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
  if (!answer.ok) throw await toApiError(body.code ?? '', body.detail ?? '');
  return body;
}

/** httpCall does something over HTTP, as whoever is signed in. It throws an ApiError, also after so many ms. */
export async function httpCall<M extends Method>(method: M, request: Request<M>, within?: number): Promise<Reply<M>> {
  if (method.startsWith('SignIn.')) return post(method, request);
  return post(method, request, session()?.token, within).catch(async (no: ApiError) => {
    if (no.code !== 'unauthorized' || !canRefreshToken()) throw no;
    return post(method, request, await refreshToken(), within);
  });
}

/** sharedStorage is shared by all tabs. In a browser that refuses storage, it lasts as long as the page. */
export const sharedStorage: Record<string, string | undefined> = (() => {
  try {
    return localStorage;
  } catch {
    return {};
  }
})();

const secret = 'kith-installation';

/** installation makes this browser a device that the server knows again, also after signing out. */
export function installation(): Installation {
  const { model, os, app } = deviceInfo();
  return { secret: (sharedStorage[secret] ??= randomId()), model, os, app };
}

/** The refresh token is in a cookie that no script can read. Under this name are a mark that there is one, and the id of its next use. */
const next = (who = session()) => `kith-refresh ${who?.user} ${who?.device}`;

/** canRefreshToken says whether the person has signed in here, and not by a link. */
export const canRefreshToken = () => Boolean(sharedStorage[next()]);

export function acceptTokens(tokens: Tokens): Session {
  const who = saveSession(tokens.access_token!)!;
  sharedStorage[next(who)] = randomId();
  return who;
}

/** refreshToken gets the next token. Tabs take turns, and a request without a reply is repeated with its id: otherwise the server would see a thief. */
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
    if (signedIn && !sharedStorage[name]) throw new ApiError('unauthorized', ''); // They have signed out meanwhile.
    return acceptTokens(tokens!).token;
  };
  return navigator.locks?.request(name, ask) ?? ask();
}

/**
 * unanswered returns the id that it was given first, until that renewal has had its reply. The shelf alone would not do, because a
 * lock can reach the next tab before a change of the shelf does. It fails where there is no cache, as on pages without TLS.
 */
async function unanswered(name: string, id: string): Promise<string> {
  const cache = await caches.open(name);
  const first = await cache.match('/');
  if (!first) await cache.put('/', new Response(id));
  return first?.text() ?? id;
}

const dropId = (name: string) => self.caches?.delete(name).catch(() => {}); // Then the id is used once more, which does no harm.

function dropMark(name: string) {
  delete sharedStorage[name];
  void dropId(name);
}

/** dropCookie is for a device that the server has ended. Only the server can delete the cookie, and does when it refuses it. */
export async function dropCookie() {
  const mine = next();
  if (canRefreshToken()) await refreshToken().catch(() => {});
  dropMark(mine);
}

/** A device that cannot reach the server for so long is signed out without it. */
const signOutTimeout = 2000;

/** signOutDevice signs this device out. If the server does not hear it, the cookie loses the secret that it needs. */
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
