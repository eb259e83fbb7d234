// Who is signed in on this page. A tab keeps its person: three tabs can be three people. A new
// tab begins with whoever signed in last.

const place = 'kith-token';

export interface Session {
  token: string;
  user: string;
  tenant: string;
  device: string;
}

/** consumeSignInLink takes the token of a sign-in link out of the address, so that it is in no history, and returns whose it is. */
export function consumeSignInLink(back = ''): Session | undefined {
  const token = new URLSearchParams(location.hash.slice(1)).get('token');
  if (!token) return undefined;
  history.replaceState(null, '', location.pathname + back);
  return within(token);
}

/** replacesSession says whether a session would take the place of another one, and not only renew it. */
export function replacesSession(next: Session): boolean {
  const now = session();
  return Boolean(now && (now.user !== next.user || now.tenant !== next.tenant || now.device !== next.device));
}

/** adoptSession keeps the token of a link, and says whether it has. Anybody can make one up, so it replaces another only if the server accepts it. */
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

/** session is who is signed in. Whether their token still counts is for the server to say: without a network they read what is kept. */
export const session = () => read(stored());

/** lastSession is the one with which a new tab begins. */
function lastSession() {
  try {
    return read(localStorage.getItem(place) ?? '');
  } catch {
    return undefined;
  }
}

/** saveSession signs somebody in with a token, or with a link that has one. Without a token it returns nothing. */
export function saveSession(text: string): Session | undefined {
  const next = within(text);
  if (next) put(next.token);
  return next;
}

/** signOuts tells the other tabs who has signed out, because without a network the server cannot. */
export const signOuts = new BroadcastChannel('kith-signed-out');

/** markOf is the key that says that somebody is signed in. Without it, a tab that was away at their sign-out has no session. */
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
    if (localStorage.getItem(place)) sessionStorage.setItem(place, 'nobody'); // Or this tab would go on as the person of another one.
  } catch {
    /* There was none. */
  }
}

/** memory is for browsers that refuse storage: there a sign-in lasts as long as the page. */
let memory = '';

function put(token: string) {
  memory = token;
  try {
    sessionStorage.setItem(place, token);
    localStorage.setItem(place, token);
    localStorage.setItem(markOf(token), '1');
  } catch {
    /* See memory. */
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

/** within reads the token at the end of a text. */
const within = (text: string) => read(/[\w-]+\.[\w-]+\.[\w-]+$/.exec(text.trim())?.[0] ?? '');

interface Claims {
  sub?: string;
  tenant?: string;
  device?: string;
}

/** read reads what a token says. Whether it is genuine is for the server to decide. */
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

/** randomId returns 128 bits. It also works on pages without TLS, where browsers have no randomUUID. */
export const randomId = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, '0')).join('');
