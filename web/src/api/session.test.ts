import { beforeEach, expect, test, vi } from 'vitest';
import { adoptSession, clearSession, saveSession, session } from './session.ts';

const base64 = (claims: object) =>
  btoa(String.fromCharCode(...new TextEncoder().encode(JSON.stringify(claims))))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');
const token = (sub: string) =>
  `eyJhbGciOiJFZERTQSJ9.${base64({ sub, tenant: 'demo', device: 'phone', exp: 1 })}.c2lnbmVk`;

/** storage returns a fake sessionStorage or localStorage. */
function storage() {
  const rows = new Map<string, string>();
  return {
    getItem: (k: string) => rows.get(k) ?? null,
    setItem: (k: string, v: string) => rows.set(k, v),
    removeItem: (k: string) => rows.delete(k),
  };
}

beforeEach(() => {
  clearSession();
  vi.stubGlobal('sessionStorage', storage());
  vi.stubGlobal('localStorage', storage());
});

test('a token and a link that has one sign somebody in', () => {
  expect(saveSession(` ${token('ann')}\n`)?.user).toBe('ann');
  expect(saveSession(`https://chat.example/#token=${token('мама')}`)).toMatchObject({
    user: 'мама',
    tenant: 'demo',
    device: 'phone',
  });
  expect(session()?.user).toBe('мама');
});

test('anything else does not, and changes nothing', () => {
  saveSession(token('ann'));
  for (const text of ['', 'ann', 'https://chat.example/', 'a.b.c', `x.${base64({ tenant: 'demo' })}.y`])
    expect(saveSession(text), text).toBeUndefined();
  expect(session()?.user).toBe('ann');
});

test('a tab keeps its person, and a new one begins with the last', () => {
  saveSession(token('ann'));
  const ann = sessionStorage;
  vi.stubGlobal('sessionStorage', storage());
  expect(session()?.user).toBe('ann');
  saveSession(token('bob'));
  vi.stubGlobal('sessionStorage', ann);
  expect(session()?.user).toBe('ann');
  clearSession();
  expect(session(), 'a sign-out leads into the account of another tab').toBeUndefined();
  vi.stubGlobal('sessionStorage', storage());
  expect(session()?.user).toBe('bob');
});

test('a link that the server refuses does not replace the last sign-in, also in a tab that has signed out', async () => {
  saveSession(token('ann'));
  localStorage.setItem('kith-token', token('bob'));
  clearSession();
  vi.stubGlobal('fetch', async () => ({ ok: false }));
  expect(await adoptSession({ token: token('eve') } as never)).toBe(false);
});

test('without storage a sign-in lasts as long as the page', () => {
  vi.stubGlobal('sessionStorage', undefined);
  saveSession(token('ann'));
  expect(session()?.user).toBe('ann');
  clearSession();
  expect(session()).toBeUndefined();
});
