// Stores the signed-in session. Sessions are per tab, so tabs can use different accounts. A new tab starts
// with the most recent session.

const place = 'kith-token';

export interface Session {
  token: string;
  user: string;
  tenant: string;
  device: string;
}

/**
 * consumeSignInLink returns the session for the sign-in token in the URL. It removes the token from the
 * URL to keep it out of the browser history.
 */
export function consumeSignInLink(back = ''): Session | undefined {
  const token = new URLSearchParams(location.hash.slice(1)).get('token');
  if (!token) return undefined;
  history.replaceState(null, '', location.pathname + back);
  return within(token);
}

/** replacesSession reports whether `next` has a different user, tenant or device than the current session. */
export function replacesSession(next: Session): boolean {
  const now = session();
  return Boolean(now && (now.user !== next.user || now.tenant !== next.tenant || now.device !== next.device));
}

/**
 * adoptSession saves the token from a sign-in link and reports whether it did. Links can be forged, so the
 * server must validate the token before it replaces an existing one.
 */
export async function adoptSession({ token }: Session): Promise<boolean> {
  const accepted =
    !(session() ?? lastSession()) ||
    token === stored() ||
    (await fetch('/v1/Devices.Requirements', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Authorization: `Bearer ${token}` },
      body: '{}',
      signal: AbortSignal.timeout(15_000),
    }).then(
      (answer) => answer.ok,
      () => false,
    ));
  if (accepted) put(token);
  return accepted;
}

/** session returns the current session. It does not check expiry, so cached chats stay readable offline. */
export const session = () => read(stored());

/** lastSession returns the session that a new tab would start with. */
function lastSession() {
  try {
    return read(localStorage.getItem(place) ?? '');
  } catch {
    return undefined;
  }
}

/**
 * saveSession saves the session for a token or sign-in link. It returns undefined if `text` contains no
 * token.
 */
export function saveSession(text: string): Session | undefined {
  const next = within(text);
  if (next) put(next.token);
  return next;
}

/** signOuts broadcasts sign-outs to other tabs, which the server cannot notify while offline. */
export const signOuts = new BroadcastChannel('kith-signed-out');

/**
 * markOf returns the storage key that marks a user as signed in. Sign-out deletes the key, which also ends
 * the session in tabs that missed the broadcast.
 */
function markOf(token: string | null) {
  const who = read(token ?? '');
  return `${place} ${who?.tenant} ${who?.user}`;
}

export function clearSession() {
  const mark = markOf(stored());
  memory = '';
  try {
    sessionStorage.removeItem(place);
    localStorage.removeItem(mark);
    if (markOf(localStorage.getItem(place)) === mark) localStorage.removeItem(place);
    if (localStorage.getItem(place)) sessionStorage.setItem(place, 'nobody'); // Don't fall back to another tab's account.
  } catch {
    /* Storage is blocked, so there is nothing to clear. */
  }
}

/** In-memory copy of the token, for browsers that block storage. */
let memory = '';

function put(token: string) {
  memory = token;
  try {
    sessionStorage.setItem(place, token);
    localStorage.setItem(place, token);
    localStorage.setItem(markOf(token), '1');
  } catch {
    /* Storage is blocked; rely on the in-memory copy. */
  }
}

function stored(): string {
  try {
    const here = sessionStorage.getItem(place);
    if (here)
      return here === memory || here === localStorage.getItem(place) || localStorage.getItem(markOf(here)) ? here : '';
    const last = localStorage.getItem(place) ?? memory;
    if (last) sessionStorage.setItem(place, last);
    return last;
  } catch {
    return memory;
  }
}

/** within parses the JWT at the end of `text`. */
const within = (text: string) => read(/[\w-]+\.[\w-]+\.[\w-]+$/.exec(text.trim())?.[0] ?? '');

interface Claims {
  sub?: string;
  tenant?: string;
  device?: string;
}

/** read decodes a JWT's claims without verifying its signature. */
function read(token: string): Session | undefined {
  try {
    const text = atob(token.split('.')[1]!.replaceAll('-', '+').replaceAll('_', '/'));
    const {
      sub,
      tenant = '',
      device = '',
    } = JSON.parse(new TextDecoder().decode(Uint8Array.from(text, (c) => c.charCodeAt(0)))) as Claims;
    return sub ? { token, user: sub, tenant, device } : undefined;
  } catch {
    return undefined;
  }
}

/** randomId returns 128 random bits in hex. Unlike crypto.randomUUID, it also works on plain HTTP. */
export const randomId = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, '0')).join('');
