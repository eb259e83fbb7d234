// HTTP transport for API calls. Used for sign-in and for users who are not yet allowed to open a
// WebSocket.

import { noResponse, responseError, withToken } from '@kith/sdk/http';
import type { Installation, Tokens } from '@kith/sdk/types';
import { kith } from './client.ts';
import { serverUrl } from './platform.ts';
import { auth, type Session } from './session.ts';
import { toApiError, type KithError, type Method, type Reply, type Request } from './socket.ts';

export { auth, signInTenant } from './session.ts';

/** throwTranslated rethrows an error from the SDK in the user's language. */
export async function throwTranslated(error: KithError): Promise<never> {
  throw await toApiError({ ...error, detail: error.message });
}

/**
 * httpCall calls an API method as the signed-in user, refreshing an expired token once. It throws a
 * KithError on failure, after a timeout of `within` ms, or when `signal` aborts.
 */
export const httpCall = <M extends Method>(
  method: M,
  request: Request<M>,
  within?: number,
  signal?: AbortSignal,
): Promise<Reply<M>> => kith.callHttp(method, request, { auth, timeout: within, signal });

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

/** installation returns the identity by which the server recognizes this browser, even after sign-out. */
export const installation = (): Installation => auth.installation();

/** canRefreshToken reports whether the session has a refresh token. Sessions from sign-in links do not. */
export const canRefreshToken = (): boolean => auth.canRefresh();

/** acceptTokens saves a session. If the tokens renew `current`, they must name its user, tenant and device. */
export const acceptTokens = (tokens: Tokens, current?: Session): Session => auth.acceptTokens(tokens, current);
