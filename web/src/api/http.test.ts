import { beforeEach, expect, test, vi } from 'vitest';
import { acceptTokens, refreshToken } from './http.ts';
import { session } from './session.ts';

vi.mock('./core.ts', () => ({}));
vi.mock('./socket.ts', async () => ({
  KithError: (await import('@kith/sdk')).KithError,
  deviceInfo: () => ({}),
  toApiError: (error: object) => error,
}));

function token(claims: object = {}) {
  const payload = btoa(JSON.stringify({ sub: 'ann', tenant: 'demo', device: 'phone', ...claims }));
  return `header.${payload.replaceAll('=', '')}.signature`;
}

function refreshWith(access_token: string) {
  vi.stubGlobal('fetch', async () => Response.json({ tokens: { access_token } }));
  return refreshToken();
}

beforeEach(() => {
  vi.stubGlobal('self', {});
  acceptTokens({ access_token: token() });
});

test('a refresh replaces the token', async () => {
  await refreshWith(token({ exp: 2 }));
  expect(session()?.token).toBe(token({ exp: 2 }));
});

test.each([
  ['another user', token({ sub: 'eve' })],
  ['another tenant', token({ tenant: 'other' })],
  ['another device', token({ device: 'other' })],
  ['a second token after the right one', `${token()} ${token({ device: 'other' })}`],
])('a refresh that returns %s keeps the session', async (_, forged) => {
  await expect(refreshWith(forged)).rejects.toMatchObject({ code: 'unauthorized', reason: 'session_mismatch' });
  expect(session()?.token).toBe(token());
});
