// The signed-in session, and sign-in links.

import { BrowserAuth, isSameSession, parseToken, randomId, type Session } from '@kith/sdk';
import { deviceInfo } from './device.ts';
import { nativeApp, serverOrigin, serverUrl } from './platform.ts';

export { randomId, type Session };

/** inPortal is true in the developer portal, whose session is separate from the chat client's. */
export const inPortal = globalThis.location?.pathname === '/developers';

/** auth holds the tokens. It reads `nativeApp` late, because the app's start screens load before it is filled in. */
export const auth: BrowserAuth = new BrowserAuth({
  key: inPortal ? 'kith-developer' : 'kith-token',
  get url() {
    return serverOrigin();
  },
  get secrets() {
    return nativeApp?.secrets;
  },
  installation: () => ({ ...deviceInfo(), tenant: signInTenant() }),
});

/** signInTenant returns the session's tenant, or the `?tenant=` parameter. Otherwise, the server chooses. */
export const signInTenant = (): string | undefined =>
  inPortal ? 'developers' : (session()?.tenant ?? new URLSearchParams(location.search).get('tenant') ?? undefined);

/** deviceStorage returns the app's secure storage, or localStorage. It throws if the browser blocks storage. */
export const deviceStorage = () => nativeApp?.secrets ?? localStorage;

/**
 * consumeSignInLink returns the session for the sign-in token in the URL. It removes the token from the
 * URL to keep it out of the browser history.
 */
export function consumeSignInLink(back = ''): Session | undefined {
  const token = new URLSearchParams(location.hash.slice(1)).get('token');
  if (!token) return undefined;
  history.replaceState(null, '', location.pathname + back);
  return findSession(token);
}

/** replacesSession reports whether `next` has a different user, tenant or device than the current session. */
export function replacesSession(next: Session): boolean {
  const now = session();
  return Boolean(now) && !isSameSession(now, next);
}

/**
 * adoptSession saves the token from a sign-in link and reports whether it did. Links can be forged, so the
 * server must validate the token before it replaces an existing one.
 */
export async function adoptSession({ token }: Session): Promise<boolean> {
  const accepted =
    !(session() ?? auth.lastSession()) ||
    token === session()?.token ||
    (await fetch(serverUrl('/v1/Devices.Requirements'), {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Authorization: `Bearer ${token}` },
      body: '{}',
      signal: AbortSignal.timeout(15_000),
    }).then(
      (answer) => answer.ok,
      () => false,
    ));
  if (accepted) auth.acceptToken(token);
  return accepted;
}

/** session returns the current session. It does not check expiry, so cached chats stay readable offline. */
export const session = () => auth.session();

/**
 * saveSession saves the session for a token or sign-in link. It returns undefined if `text` contains no
 * token.
 */
export function saveSession(text: string): Session | undefined {
  const next = findSession(text);
  if (next) auth.acceptToken(next.token);
  return next;
}

export const clearSession = (): void => auth.forgetSession();

/** findSession parses the JWT at the end of `text`. */
export const findSession = (text: string) => parseToken(/[\w-]+\.[\w-]+\.[\w-]+$/.exec(text.trim())?.[0] ?? '');
