/** Auth supplies a client with access tokens. */
export interface Auth {
  /**
   * getToken returns an access token. Unless `refresh` is set, it may return a stored token, even an expired one.
   * A KithError with the code `unauthorized` signs the client out. Any other error is retried.
   */
  getToken(refresh: boolean): Promise<string>;
  /** canRefresh reports whether a new token can be had. If not, the session ends when the token expires. */
  canRefresh?(): boolean;
  /** cancelRefresh is called after a network change. It should fail a running refresh, which may hang. */
  cancelRefresh?(): void;
  /** signOut deletes the stored credentials. `isRevoked` is true if the server has confirmed this client's sign-out. */
  signOut?(options?: { isRevoked?: boolean }): Promise<void>;
  /**
   * takeSession deletes the stored credentials, and returns an Auth that holds them only in memory. Without it, they
   * stay stored while a sign-out waits for the server. `tellsServer` is false if the device is already signed out.
   */
  takeSession?(tellsServer?: boolean): Promise<Auth>;
}

/** Session is an access token and its claims. */
export interface Session {
  token: string;
  user: string;
  tenant: string;
  device: string;
}

/** parseToken decodes a JWT's claims without verifying its signature. It returns undefined for any other text. */
export function parseToken(token: string): Session | undefined {
  try {
    const bytes = atob(token.split('.')[1]!.replaceAll('-', '+').replaceAll('_', '/'));
    const json = decodeURIComponent(escape(bytes)); // React Native has no TextDecoder.
    const { sub, tenant = '', device = '' } = JSON.parse(json);
    return sub ? { token, user: sub, tenant, device } : undefined;
  } catch {
    return undefined;
  }
}

/** isSameSession reports whether two tokens name the same user, tenant and device. */
export const isSameSession = (a?: Omit<Session, 'token'>, b?: Omit<Session, 'token'>) =>
  a?.user === b?.user && a?.tenant === b?.tenant && a?.device === b?.device;

/** randomId returns 128 random bits in hex. Unlike crypto.randomUUID, it also works on plain HTTP. */
export const randomId = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, '0')).join('');
