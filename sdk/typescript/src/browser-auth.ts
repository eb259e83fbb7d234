// The server's built-in sign-in, for a page on the server's origin. See docs/accounts.md.

import { requireSameSession, rotateToken } from './auth.ts';
import { KithError } from './errors.ts';
import { parseToken, randomId, type Auth, type Session } from './token.ts';
import type { Installation, RefreshRequest, Tokens } from './types.ts';

/** SecretStorage is read synchronously, and written in the background. */
export interface SecretStorage extends Pick<Storage, 'getItem' | 'setItem' | 'removeItem'> {
  /** Resolves once all changes are durable. Changes without an `await` between them are written atomically. */
  flush(): Promise<void>;
}

/** BrowserAuthOptions configure BrowserAuth. */
export interface BrowserAuthOptions {
  /** The server, such as "https://chat.example.com". */
  url: string;
  /** The storage key of the session. The default is "kith-token". Use another for an independent session. */
  key?: string;
  /** Returns the tenant, if the server has several, and a description of the device for the user's device list. */
  installation?(): Omit<Installation, 'secret'>;
  /** Replaces localStorage and the cookie, as in a web view with a keychain. Then sign in without `cookie`. */
  secrets?: SecretStorage;
}

/** The storage key of the secret by which the server recognizes this browser, even after a sign-out. */
const installationKey = 'kith-installation';

/** How long a sign-out waits for the server to delete the cookie, in ms. */
const cookieTimeout = 2000;

/**
 * refreshKeyOf returns the storage key for the request ID of a session's next refresh. The key's presence also shows
 * that a refresh token exists, since scripts cannot see its cookie.
 */
const refreshKeyOf = (who?: Session) => `kith-refresh ${who?.user} ${who?.device}`;

/** tokenKeyOf returns the storage key for a refresh token that is not in a cookie. */
const tokenKeyOf = (who?: Session) => `${refreshKeyOf(who)} token`;

/** localSecrets returns localStorage, or memory if the browser blocks storage. */
function localSecrets(): SecretStorage {
  let rows: Record<string, string | undefined> = {};
  try {
    rows = localStorage ?? rows;
  } catch {
    /* The secrets last until the page closes. */
  }
  return {
    getItem: (key) => rows[key] ?? null,
    setItem: (key, value) => void (rows[key] = value),
    removeItem: (key) => void delete rows[key],
    flush: async () => {},
  };
}

/**
 * withPendingId gives a refresh the request ID of an unanswered one, or else stores its own. It uses the Cache API,
 * because another tab can acquire the lock before it sees a localStorage write. Plain HTTP has no Cache API.
 *
 * A fixed ID would need no storage, but the server would then never detect a copy of the browser's profile.
 */
async function withPendingId(name: string, request: RefreshRequest): Promise<RefreshRequest> {
  try {
    const cache = await caches.open(name);
    const pending = await cache.match('/');
    if (pending) return { ...request, request_id: await pending.text() };
    await cache.put('/', new Response(request.request_id));
  } catch {
    /* The request has the ID from localStorage. */
  }
  return request;
}

const dropPendingId = (name: string) => globalThis.caches?.delete(name).catch(() => {}); // On failure the ID is reused, which is harmless.

/**
 * BrowserAuth keeps a session whose refresh token is in an HttpOnly cookie. Each tab has its own session, so tabs can
 * use different accounts. A new tab starts with the most recent one. Pass it to KithClient as `auth`.
 */
export class BrowserAuth implements Auth {
  readonly #options: BrowserAuthOptions;
  readonly #key: string;
  readonly #localSecrets = localSecrets();
  /** A copy of the access token, for browsers that block storage. */
  #token = '';
  #refreshing?: Promise<string>;

  constructor(options: BrowserAuthOptions) {
    this.#options = options;
    this.#key = options.key ?? 'kith-token';
  }

  /** session returns this tab's session. It does not check expiry, so cached chats stay readable offline. */
  session(): Session | undefined {
    return parseToken(this.#storedToken());
  }

  /** lastSession returns the session that a new tab would start with. */
  lastSession(): Session | undefined {
    try {
      return parseToken(this.#shared.getItem(this.#key) ?? '');
    } catch {
      return undefined;
    }
  }

  /** installation returns the `installation` of a SignIn request. */
  installation(): Installation {
    const secret = this.#secrets.getItem(installationKey) ?? randomId();
    if (!this.#secrets.getItem(installationKey)) this.#secrets.setItem(installationKey, secret);
    return { ...this.#options.installation?.(), secret };
  }

  /** acceptTokens saves the tokens of a sign-in. If they renew `current`, they must name its user, tenant and device. */
  acceptTokens(tokens: Tokens, current?: Session): Session {
    const who = /^[\w-]+\.[\w-]+\.[\w-]+$/.test(tokens.access_token ?? '')
      ? parseToken(tokens.access_token!)
      : undefined;
    if (current) requireSameSession(current, who);
    if (!who) throw new KithError('unauthorized', 'the token is not a JWT');
    this.acceptToken(who.token);
    this.#secrets.setItem(refreshKeyOf(who), randomId());
    if (tokens.refresh_token) this.#options.secrets?.setItem(tokenKeyOf(who), tokens.refresh_token);
    return who;
  }

  /** acceptToken saves an access token without a refresh token, such as that of a sign-in link. */
  acceptToken(token: string): void {
    this.#token = token;
    try {
      sessionStorage.setItem(this.#key, token);
      this.#shared.setItem(this.#key, token);
      this.#shared.setItem(this.#markOf(token), '1');
    } catch {
      /* Storage is blocked, so the copy in memory is used. */
    }
  }

  /** canRefresh reports whether the session has a refresh token. */
  canRefresh(): boolean {
    return Boolean(this.#secrets.getItem(refreshKeyOf(this.session())));
  }

  /** getToken returns the access token, or a new one if `refresh` is set. Concurrent calls share one refresh. */
  async getToken(refresh: boolean): Promise<string> {
    if (!refresh || !this.canRefresh()) return this.session()?.token ?? '';
    this.#refreshing ??= this.#refresh(this.session()!).finally(() => (this.#refreshing = undefined));
    return this.#refreshing;
  }

  /** forgetSession deletes the access token, in all tabs of its user. Use KithClient.signOut to end the session. */
  forgetSession(): void {
    const mark = this.#markOf(this.#storedToken());
    this.#token = '';
    try {
      sessionStorage.removeItem(this.#key);
      this.#shared.removeItem(mark);
      if (this.#markOf(this.#shared.getItem(this.#key)) === mark) this.#shared.removeItem(this.#key);
      if (this.#shared.getItem(this.#key)) sessionStorage.setItem(this.#key, 'nobody'); // Do not fall back to another tab's account.
    } catch {
      /* Storage is blocked, so there is nothing to delete. */
    }
  }

  /**
   * takeSession deletes the stored session, and returns a copy in memory. Scripts cannot delete the cookie. If the server
   * does not confirm the sign-out before the page closes, the copy deletes the secret that the cookie needs.
   */
  async takeSession(tellsServer?: boolean): Promise<Auth> {
    const who = this.session();
    const name = refreshKeyOf(who);
    let request = this.canRefresh() ? this.#refreshRequest(who!) : undefined;
    this.forgetSession();
    this.#secrets.removeItem(name);
    this.#secrets.removeItem(tokenKeyOf(who));
    const disableCookie = () => request && this.#secrets.removeItem(installationKey);
    if (tellsServer) globalThis.addEventListener?.('pagehide', disableCookie);
    const store = {
      lock: name,
      load: () => withPendingId(name, request!),
      async save({ refresh_token }: Tokens) {
        await dropPendingId(name);
        request = { ...request, request_id: randomId(), refresh_token };
      },
    };
    const refresh = () => rotateToken(this.#options.url, store, { timeout: cookieTimeout });
    return {
      getToken: async (isExpired) => (isExpired && request ? refresh() : (who?.token ?? '')),
      signOut: async ({ isRevoked } = {}) => {
        globalThis.removeEventListener?.('pagehide', disableCookie);
        if (isRevoked && request)
          await refresh().catch(() => {}); // The server deletes the cookie when it rejects it.
        else if (tellsServer) disableCookie();
        await dropPendingId(name);
        await this.#secrets.flush();
      },
    };
  }

  #refresh(who: Session): Promise<string> {
    const name = refreshKeyOf(who);
    return rotateToken(this.#options.url, {
      lock: name,
      load: async () => {
        await this.#secrets.flush(); // After a crash, an older token or request ID would look like theft.
        return withPendingId(name, this.#refreshRequest(who));
      },
      save: async (tokens) => {
        await dropPendingId(name);
        if (!this.#secrets.getItem(name))
          throw new KithError('unauthorized', 'the user has signed out', { reason: 'device_signed_out' });
        this.acceptTokens(tokens, who);
      },
    });
  }

  #refreshRequest(who: Session): RefreshRequest {
    return {
      installation: { ...this.installation(), tenant: who.tenant },
      user_id: who.user,
      request_id: this.#secrets.getItem(refreshKeyOf(who)) ?? randomId(),
      refresh_token: this.#secrets.getItem(tokenKeyOf(who)) ?? undefined,
    };
  }

  /** The installation's secret, and what a refresh needs. */
  get #secrets(): SecretStorage {
    return this.#options.secrets ?? this.#localSecrets;
  }

  /** The access tokens that tabs share. Reading it throws if the browser blocks storage. */
  get #shared(): Omit<SecretStorage, 'flush'> {
    return this.#options.secrets ?? localStorage;
  }

  /** markOf returns the storage key that marks a user as signed in. Deleting it ends the session in every tab. */
  #markOf(token: string | null): string {
    const who = parseToken(token ?? '');
    return `${this.#key} ${who?.tenant} ${who?.user}`;
  }

  #storedToken(): string {
    try {
      const own = sessionStorage.getItem(this.#key);
      const last = this.#shared.getItem(this.#key);
      if (own) return own === this.#token || own === last || this.#shared.getItem(this.#markOf(own)) ? own : '';
      const token = last ?? this.#token;
      if (token) sessionStorage.setItem(this.#key, token);
      return token;
    } catch {
      return this.#token;
    }
  }
}
