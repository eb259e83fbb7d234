// The way to the server. The console asks only what an operator can also ask at their socket.

import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';

/** shelf has the page's half of the session; the other one is a cookie. Without storage it lasts as long as the page. */
const shelf: Record<string, string | undefined> = (() => {
  try {
    return localStorage;
  } catch {
    return {};
  }
})();

/** outside is why the operator is not signed in; undefined: they are. */
export const outside = signal<string | undefined>(undefined);

/** tenant is the one that the pages are about. */
export const tenant = signal('');

async function send<T>(method: string, path: string, body?: object, secret = shelf.session): Promise<T> {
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
  if (answer.status === 401) outside.value = why;
  throw new Error(why);
}

/** ask is a GET without a body, and a POST with one. */
export const ask = <T>(path: string, body?: object) => send<T>(body ? 'POST' : 'GET', `/admin/${path}`, body);

export function curl(socket: string, path: string, body?: object) {
  const quoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`;
  return `curl --unix-socket ${quoted(socket)} http://localhost/admin/${path}${body ? ` --json ${quoted(JSON.stringify(body))}` : ''}`;
}

/** enter uses the link in the address, unless this browser has used it already. */
export async function enter() {
  const key = /^#key=(\w+)/.exec(location.hash)?.[1];
  if (key) history.replaceState(null, '', '#/');
  try {
    if (key && key !== shelf.link) Object.assign(shelf, { link: key }, await send('POST', '/console/session', {}, key));
    outside.value = shelf.session ? undefined : '';
  } catch (no) {
    outside.value = (no as Error).message;
  }
}

export async function leave() {
  await send('DELETE', '/console/session').catch(() => {}); // The cookie alone opens nothing.
  delete shelf.session;
  outside.value = 'You are signed out.';
}

/** An Asked is a question with its latest answer. If it has failed, the answer before stays. */
export interface Asked<T> {
  path: string;
  body?: object;
  answer?: T;
  failed?: string;
  again(): void;
}

/** A question without an answer for so many ms is reported. */
const patience = 10_000;

/** useAsk asks, and again after each pause while the page is visible. next may change the body by the last answer. */
export function useAsk<T>(
  path: string,
  body?: object,
  pause: (answer?: T) => number = () => 5000,
  next?: (answer: T) => object,
): Asked<T> {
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
        const late = setTimeout(show, patience, 'The server is slow to answer.');
        await ask<T>(path, answer && next ? { ...body, ...next(answer) } : body).then(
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

/** once is the pause of what is not asked again by itself, for example because each look is recorded. */
export const once = () => 0;
