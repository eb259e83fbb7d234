// The way to the server. The console asks only what an operator can also ask at their socket.

import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';

/** storage has the page's half of the session; the other one is a cookie. Without storage it lasts as long as the page. */
const storage: Record<string, string | undefined> = (() => {
  try {
    return localStorage;
  } catch {
    return {};
  }
})();

/** signInError is why the operator is not signed in; undefined: they are. */
export const signInError = signal<string | undefined>(undefined);

/** tenant is the one that the pages are about. */
export const tenant = signal('');

async function send<T>(method: string, path: string, body?: object, secret = storage.session): Promise<T> {
  const silent = () => {
    throw new Error('The server does not answer.');
  };
  const answer = await fetch(path, {
    method,
    headers: { 'Content-Type': 'application/json', 'Kith-Console': secret ?? 'none' },
    body: JSON.stringify(body),
  }).catch(silent);
  const reply = await answer.json().catch(silent);
  if (answer.ok) return reply;
  const why = `${reply.detail.charAt(0).toUpperCase()}${reply.detail.slice(1)}.`;
  if (answer.status === 401) signInError.value = why;
  throw new Error(why);
}

/** apiRequest is a GET without a body, and a POST with one. */
export const apiRequest = <T>(path: string, body?: object) => send<T>(body ? 'POST' : 'GET', `/admin/${path}`, body);

export function curl(socket: string, path: string, body?: object) {
  const quoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;
  return `curl --unix-socket ${quoted(socket)} http://localhost/admin/${path}${body ? ` --json ${quoted(JSON.stringify(body))}` : ''}`;
}

/** signIn uses the link in the address, unless this browser has used it already. */
export async function signIn() {
  const key = /^#key=(\w+)/.exec(location.hash)?.[1];
  if (key) history.replaceState(null, '', '#/');
  try {
    if (key && key !== storage.link)
      Object.assign(storage, { link: key }, await send('POST', '/console/session', {}, key));
    signInError.value = storage.session ? undefined : '';
  } catch (no) {
    signInError.value = (no as Error).message;
  }
}

export async function signOut() {
  await send('DELETE', '/console/session').catch(() => {}); // The cookie alone opens nothing.
  delete storage.session;
  signInError.value = 'You are signed out.';
}

/** Query is a question with its latest answer. If it has failed, the answer before stays. */
export interface Query<T> {
  path: string;
  body?: object;
  answer?: T;
  failed?: string;
  again(): void;
}

/** A question without an answer for so many ms is reported. */
const requestTimeout = 10_000;

/** useQuery asks, and again after each pause while the page is visible. next may change the body by the last answer. */
export function useQuery<T>(
  path: string,
  body?: object,
  pause: (answer?: T) => number = () => 5000,
  next?: (answer: T) => object,
): Query<T> {
  const question = JSON.stringify([path, body]);
  const [got, set] = useState<{ question?: string; answer?: T; failed?: string }>({});
  const [round, setRound] = useState(0);
  useEffect(() => {
    let [wanted, timer, answer] = [true, 0, got.question === question ? got.answer : undefined];
    const show = (failed?: string) => {
      if (wanted) set({ question, answer, failed });
    };
    const turn = async (first?: boolean) => {
      if (first || !document.hidden) {
        const late = setTimeout(show, requestTimeout, 'The server is slow to answer.');
        await apiRequest<T>(path, answer && next ? { ...body, ...next(answer) } : body).then(
          (a) => {
            answer = a;
            show();
          },
          (no: Error) => show(no.message),
        );
        clearTimeout(late);
      }
      if (wanted && pause(answer)) timer = self.setTimeout(turn, pause(answer));
    };
    void turn(true);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [question, round]);
  return { path, body, ...(got.question === question && got), again: () => setRound((n) => n + 1) };
}

/** noPolling is the pause of what is not asked again by itself, for example because each look is recorded. */
export const noPolling = () => 0;
