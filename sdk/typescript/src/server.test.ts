// Tests the server client's failures, with a fake network. test/package.test.mjs runs it against a real server.

import { exportPKCS8, generateKeyPair, jwtVerify } from 'jose';
import { Webhook } from 'standardwebhooks';
import { afterEach, beforeEach, expect, expectTypeOf, test, vi } from 'vitest';
import { KithServerClient, type ServerOptions, type WebhookHandlers } from './server.ts';
import type { MessagesUnread } from './types.ts';

const url = 'http://kith.test';
const webhookSecret = `whsec_${btoa('a secret with at least 24 bytes')}`;

interface Sent {
  headers: Headers;
  body: Record<string, string>;
  at: number;
}

/** connect returns a client whose requests `respond` answers. */
function connect(respond: (request: Sent, index: number) => Response, options: Partial<ServerOptions> = {}) {
  const sent: Sent[] = [];
  const send: typeof fetch = async (_, init) => {
    sent.push({ headers: new Headers(init!.headers), body: JSON.parse(init!.body as string), at: Date.now() });
    return respond(sent.at(-1)!, sent.length - 1);
  };
  return { kith: new KithServerClient({ url, key: 'key', fetch: send, ...options }), sent };
}

const problem = (code: string, retryAfter = 0): Response =>
  Response.json({ code, detail: code }, { status: 400, headers: { 'Retry-After': `${retryAfter}` } });

/** settled runs the timers, and returns a promise's value or error. */
async function settled(promise: Promise<unknown>): Promise<unknown> {
  const result = promise.catch((error) => error);
  await vi.runAllTimersAsync();
  return result;
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] }));
afterEach(() => void vi.useRealTimers());

test('a call is retried with one idempotency key, after the delay that the server asks for', async () => {
  const { kith, sent } = connect((_, i) => {
    if (i === 0) throw new TypeError('the response was lost');
    return i === 1 ? problem('exhausted', 20) : Response.json({ conversation_id: 7 });
  });
  expect(await settled(kith.call('Groups.Create', { name: 'Club' }))).toEqual({ conversation_id: 7 });
  expect(sent[2]!.at - sent[1]!.at).toBe(20_000);
  await kith.call('Groups.Create', { name: 'Club' });
  await kith.call('Groups.Create', { name: 'Club', request_id: 'own' });
  const [first, ...rest] = sent.map(({ headers }) => headers.get('Idempotency-Key'));
  expect(rest).toEqual([first, first, expect.not.stringMatching(first!), null]);
});

test('a room message is retried only if it was certainly not sent', async () => {
  const { kith, sent } = connect((_, i) => problem(i === 0 ? 'exhausted' : 'unknown'));
  const sending = kith.call('Rooms.Send', { conversation_id: 7, content: { text: { text: 'hi' } } });
  expect(await settled(sending)).toMatchObject({ code: 'unknown' });
  expect(sent).toHaveLength(2);
});

test.each([
  ['a permanent error', 'denied', 0, 1],
  ['a long delay', 'exhausted', 3600, 1],
  ['the last retry', 'overloaded', 1, 3],
])('a call fails after %s', async (_, code, retryAfter, attempts) => {
  const { kith, sent } = connect(() => problem(code, retryAfter), { maxRetries: 2 });
  expect(await settled(kith.call('Users.List', {}))).toMatchObject({ code });
  expect(sent).toHaveLength(attempts);
});

test('asUser names the user in UTF-8, and never falls back to the tenant', async () => {
  const { kith, sent } = connect(() => Response.json({}));
  await kith.asUser('é').call('Dialogs.List', {});
  await kith.call('Users.List', {});
  expect(sent.map(({ headers }) => headers.get('Kith-User'))).toEqual(['\xc3\xa9', null]);
  for (const id of ['', ' ann', 'ann\n', undefined]) expect(() => kith.asUser(id!)).toThrow('user ID');
});

test('pages continues past an empty page', async () => {
  const pages = [{ users: [{ user_id: 'ann' }], cursor: 'a' }, { cursor: 'b' }, { users: [{ user_id: 'bob' }] }];
  const { kith, sent } = connect((_, i) => Response.json(pages[i]));
  const ids: unknown[] = [];
  for await (const { users = [] } of kith.pages('Users.List', {})) ids.push(...users.map((user) => user.user_id));
  expect(ids).toEqual(['ann', 'bob']);
  expect(sent.map(({ body }) => body.cursor)).toEqual([undefined, 'a', 'b']);
});

test('upsertUsers answers in order, and stops at a failure that names its user', async () => {
  const users = Array.from({ length: 100 }, (_, i) => ({ user_id: `${i}` }));
  const { kith, sent } = connect(({ body }) =>
    body.user_id === '20' ? problem('invalid') : Response.json({ created: body.user_id === '1' }),
  );
  expect((await kith.upsertUsers(users.slice(0, 3))).map(({ created }) => created)).toEqual([false, true, false]);
  await expect(kith.upsertUsers(users)).rejects.toMatchObject({ code: 'invalid', params: { user_id: '20' } });
  expect(sent.length).toBeLessThan(50);
});

test('a token can be signed with a private key, and its claims cannot replace the user', async () => {
  const { privateKey, publicKey } = await generateKeyPair('EdDSA', { extractable: true });
  const signingKey = await exportPKCS8(privateKey);
  const kith = new KithServerClient({ url, signingKey, algorithm: 'EdDSA', keyId: 'new', tenant: 'acme' });
  const token = await kith.createToken('ann', 'phone', { expiresIn: 60, claims: { aud: 'chat', sub: 'bob' } });
  const { payload, protectedHeader } = await jwtVerify(token, publicKey, { audience: 'chat' });
  expect(payload).toMatchObject({ sub: 'ann', device: 'phone', tenant: 'acme', exp: payload.iat! + 60 });
  expect(protectedHeader.kid).toBe('new');
  await expect(kith.createToken('ann', '')).rejects.toMatchObject({ code: 'invalid' });
});

function sign(body: string, at = new Date()): Record<string, string> {
  return {
    'webhook-id': 'first',
    'webhook-timestamp': `${Math.floor(at.getTime() / 1000)}`,
    'webhook-signature': new Webhook(webhookSecret).sign('first', at, body),
  };
}

test('verifyWebhook types an event, and rejects a changed, old or unsigned one', () => {
  const kith = new KithServerClient({ url, webhookSecret });
  const body = JSON.stringify({ type: 'messages.unread', data: { event: { body: { unread: 2 } } } });
  const webhook = kith.verifyWebhook(new TextEncoder().encode(body), new Headers(sign(body)));
  if (webhook.type !== 'messages.unread') throw new Error(`the type is ${webhook.type}`);
  expectTypeOf(webhook.data.event.body).toEqualTypeOf<MessagesUnread>();
  expect([webhook.id, webhook.data.event.body.unread]).toEqual(['first', 2]);
  for (const headers of [sign('{}'), sign(body, new Date(Date.now() - 600_000)), {}])
    expect(() => kith.verifyWebhook(body, headers)).toThrow(expect.objectContaining({ code: 'unauthorized' }));
});

test('the handler accepts a text only if onCheck does', async () => {
  const check = JSON.stringify({ type: 'message.check', data: {} });
  async function post(handlers: WebhookHandlers, body = check, headers = sign(check)): Promise<unknown[]> {
    const request = (async function* () {
      yield new TextEncoder().encode(body);
    })();
    const response = { writeHead: vi.fn(), end: vi.fn() };
    const handle = new KithServerClient({ url, webhookSecret }).webhookHandler({ onError() {}, ...handlers });
    await handle(Object.assign(request, { headers }), response);
    return [response.writeHead.mock.lastCall![0], response.end.mock.lastCall![0]];
  }
  expect(await post({ onCheck() {} })).toEqual([200, '{}']);
  expect(await post({ onCheck: ({ data }) => ({ refused: !data.texts.length }) })).toEqual([200, '{"refused":true}']);
  expect(await post({ onCheck: () => Promise.reject(new Error('down')) })).toEqual([500, undefined]);
  expect(await post({})).toEqual([500, undefined]);
  expect(await post({ onCheck() {} }, check, {})).toEqual([401, undefined]);
  const huge = check.padEnd(5 << 20);
  expect(await post({ onCheck() {} }, huge, sign(huge))).toEqual([401, undefined]);
});

/** streaming returns a client whose stream calls are recorded. `onWrite` can reject a write. */
function streaming(onWrite: (index: number) => Response | undefined = () => undefined) {
  let writes = 0;
  const { kith, sent } = connect(({ body }) => {
    if (!body.stream_id) return Response.json({ stream_id: 4 });
    return body.ending ? Response.json({ seq: 5 }) : (onWrite(writes++) ?? Response.json({}));
  });
  const calls = () => sent.slice(1).map(({ body }) => [body.text, body.ending].filter(Boolean).join(' '));
  return { kith: kith.asUser('agent'), sent, calls };
}

/** pieces yields each string, waits for each number of ms, and throws each error. */
async function* pieces(...steps: (string | number | Error)[]): AsyncGenerator<string> {
  for (const step of steps) {
    if (step instanceof Error) throw step;
    if (typeof step === 'string') yield step;
    else await new Promise((resolve) => setTimeout(resolve, step));
  }
}

test('a stream joins pieces, skips a rate-limited write, and repeats its text during silence', async () => {
  const { kith, calls } = streaming((i) => (i === 0 ? problem('exhausted') : undefined));
  const result = await settled(kith.streamMessage(1, pieces('a', 'b\ud83d', 500, '\udc4d', 25_000, 'c')));
  expect(result).toEqual({ outcome: 'complete', seq: 5 });
  expect(calls()).toEqual(['ab', 'ab👍', 'ab👍', 'ab👍c COMPLETE']);
});

test.each([
  ['€', 10_922],
  ['\u0001', 10_752],
])('a stream of %j is cut off to fit in a request', async (char, length) => {
  const { kith, sent } = streaming();
  expect(await settled(kith.streamMessage(1, [char.repeat(40_000)]))).toEqual({ outcome: 'too_large', seq: 5 });
  expect(sent.at(-1)!.body).toMatchObject({ text: char.repeat(length), ending: 'TOO_LARGE' });
});

test('a stream whose source or write fails is finished as failed', async () => {
  const error = new Error('the model is down');
  const source = streaming();
  expect(await settled(source.kith.streamMessage(1, pieces('a', error)))).toBe(error);
  expect(source.calls()).toEqual(['a FAILED']);
  const write = streaming((i) => (i === 1 ? problem('denied') : undefined));
  expect(await settled(write.kith.streamMessage(1, pieces('a', 150, 'b', 500)))).toMatchObject({ code: 'denied' });
  expect(write.calls()).toEqual(['a', 'ab', 'a FAILED']);
});

test('a stopped stream stops reading its source, and ignores its later error', async () => {
  for (const rest of [['b', 'c'], [new Error('late')]]) {
    const { kith, calls } = streaming(() =>
      Response.json({ code: 'expired', reason: 'stream_ended' }, { status: 410 }),
    );
    const source = pieces('a', 5000, ...rest);
    expect(await settled(kith.streamMessage(1, source))).toEqual({ outcome: 'ended' });
    expect([calls(), (await source.next()).done]).toEqual([['a'], true]);
  }
});
