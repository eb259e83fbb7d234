// The console's API client. It uses the same endpoints that operators can call on the admin socket.

import { signal, useSignal } from '@preact/signals';
import { clearTabDrafts } from '../../components/tab-drafts.ts';
import { usePageReturn, usePolling, useQueryState } from '../../store/query.ts';
import { toSentence } from '../../i18n/sentence.ts';

/**
 * Stores the session secret that must accompany the session cookie. Without localStorage, a reload ends
 * the session.
 */
const storage: Record<string, string | undefined> = (() => {
  try {
    return localStorage;
  } catch {
    return {};
  }
})();

/** The reason that the operator is signed out, or undefined while signed in. */
export const signInError = signal<string | undefined>(undefined);

/** The name of the selected tenant. */
export const tenant = signal('');

async function send<T>(method: string, path: string, body?: object, secret = storage.session): Promise<T> {
  const silent = () => {
    throw new Error('The server is not responding.');
  };
  const answer = await fetch(path, {
    method,
    headers: { 'Content-Type': 'application/json', 'Kith-Console': secret ?? 'none' },
    body: JSON.stringify(body),
  }).catch(silent);
  const reply = await answer.json().catch(silent);
  if (answer.ok) return reply;
  const why = toSentence(reply.detail);
  if (answer.status === 401) signInError.value = why;
  throw new Error(why);
}

/** apiRequest calls an admin endpoint, using POST if there is a body and GET otherwise. */
export const apiRequest = <T>(path: string, body?: object) => send<T>(body ? 'POST' : 'GET', `/admin/${path}`, body);

export function curl(socket: string, path: string, body?: object) {
  const quoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;
  return `curl --unix-socket ${quoted(socket)} http://localhost/admin/${path}${body ? ` --json ${quoted(JSON.stringify(body))}` : ''}`;
}

/** signIn exchanges the key in the URL for a session, unless this browser has already used that key. */
export async function signIn() {
  const key = /^#key=(\w+)/.exec(location.hash)?.[1];
  if (key) history.replaceState(null, '', '#/');
  try {
    if (key && key !== storage.link)
      Object.assign(storage, { link: key }, await send('POST', '/console/session', {}, key));
    signInError.value = storage.session ? undefined : '';
  } catch (error) {
    signInError.value = (error as Error).message;
  }
}

export async function signOut() {
  await send('DELETE', '/console/session').catch(() => {}); // The cookie is useless without the secret.
  delete storage.session;
  clearTabDrafts();
  signInError.value = 'You are signed out.';
}

/** Query is a request and its latest result. After a failure, `answer` keeps the last successful response. */
export interface Query<T> {
  path: string;
  body?: object;
  answer?: T;
  failed?: string;
  again(): void;
}

/** A warning is shown if a request takes longer than this many milliseconds. */
const requestTimeout = 10_000;

/**
 * useEndpoint polls an endpoint while the page is visible. `pause` returns the delay in milliseconds, or 0 to
 * stop. `next` derives fields of the next request from the last response.
 */
export function useEndpoint<T>(
  path: string,
  body?: object,
  pause: (answer?: T) => number = () => 5000,
  next?: (answer: T) => object,
): Query<T> {
  const isSlow = useSignal(false);
  const query = useQueryState<T>(
    (last) => {
      const timer = setTimeout(() => {
        isSlow.value = true;
      }, requestTimeout);
      return apiRequest<T>(path, last && next ? { ...body, ...next(last) } : body).finally(() => {
        clearTimeout(timer);
        isSlow.value = false;
      });
    },
    { key: JSON.stringify([path, body]), keepsData: true },
  );
  const answer = query.data.value ?? undefined;
  const interval = pause(answer);
  usePolling(query.refetch, interval > 0, interval);
  usePageReturn(() => interval > 0 && query.refetch());
  const failed = isSlow.value ? 'The server is responding slowly.' : query.error.value?.message;
  return { path, body, answer, failed, again: () => void query.refetch() };
}

/** noPolling is a `pause` for useEndpoint that disables polling, for example because every request is audited. */
export const noPolling = () => 0;
