import { beforeEach, expect, test, vi } from 'vitest';
import { BrowserAuth } from './browser-auth.ts';

let auth: BrowserAuth;

function token(claims: object = {}) {
  const payload = btoa(JSON.stringify({ sub: 'ann', tenant: 'demo', device: 'phone', ...claims }));
  return `header.${payload.replaceAll('=', '')}.signature`;
}

function refreshWith(access_token: string) {
  vi.stubGlobal('fetch', async () => Response.json({ tokens: { access_token } }));
  return auth.getToken(true);
}

beforeEach(() => {
  auth = new BrowserAuth({ url: 'http://kith.test' });
  auth.acceptTokens({ access_token: token() });
});

test('a refresh replaces the token', async () => {
  await refreshWith(token({ exp: 2 }));
  expect(auth.session()?.token).toBe(token({ exp: 2 }));
});

test.each([
  ['another user', token({ sub: 'eve' })],
  ['another tenant', token({ tenant: 'other' })],
  ['another device', token({ device: 'other' })],
  ['a second token after the right one', `${token()} ${token({ device: 'other' })}`],
])('a refresh that returns %s keeps the session', async (_, forged) => {
  await expect(refreshWith(forged)).rejects.toMatchObject({ code: 'unauthorized', reason: 'session_mismatch' });
  expect(auth.session()?.token).toBe(token());
});

test.each([
  ['keeps the installation once the server has confirmed it', true],
  ['disables the cookie if the server has not confirmed it', false],
])('a sign-out %s', async (_, isConfirmed) => {
  const fetch = vi.fn(async () => Response.json({ code: 'unauthorized' }, { status: 401 }));
  vi.stubGlobal('fetch', fetch);
  const { secret } = auth.installation();
  const taken = await auth.takeSession(true);
  expect([auth.session(), await taken.getToken(false)]).toEqual([undefined, token()]);
  await taken.signOut!({ isRevoked: isConfirmed });
  expect(auth.installation().secret === secret).toBe(isConfirmed);
  expect(fetch).toHaveBeenCalledTimes(isConfirmed ? 1 : 0); // The rejected refresh deletes the cookie.
});
