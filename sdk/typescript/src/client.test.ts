// Tests of races and resources that the conformance suite cannot control. They use a fake server and fake timers.

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { KithAuth } from './auth.ts';
import { KithClient, KithError, memoryStorage, unreadCountByType, type ClientOptions } from './index.ts';
import { platform } from './platform.ts';
import * as streams from './streams.ts';

platform.streams = streams; // Fake timers do not control when a dynamic import resolves.

const tokenOf = (sub: string, claims = {}) => `header.${btoa(JSON.stringify({ sub, ...claims }))}.signature`;
const message = (seq: number, text: string, by = 'bob') => ({
  type: 'MessageSent',
  seq,
  by,
  body: { content: { text: { text } } },
});
const syncPage = (head: number, ...events: object[]) => ({
  token: `${head}`,
  epoch: 'first',
  dialogs: [{ dialog: { conversation_id: 1, info: { type: 'GROUP' }, state: { head } }, through: head, events }],
});
function truncatedPage(event: { seq: number }) {
  const { token, dialogs } = syncPage(event.seq, event);
  return { token, dialogs: [{ ...dialogs[0], more: true }] };
}
const settle = () => vi.advanceTimersByTimeAsync(500);

/** open returns a client whose chat 1 has one message. Each later request waits for `reply`. */
async function open(options: Partial<ClientOptions> = {}) {
  const requests: { id: number; method: string }[] = [];
  const sockets: object[] = [];
  let receive = (_frame: object) => {};
  class FakeSocket {
    onopen?: () => void;
    onmessage?: (event: object) => void;
    constructor() {
      sockets.push(this);
      requests.length = 0;
      receive = (frame) => this.onmessage?.({ data: JSON.stringify(frame) });
      queueMicrotask(() => this.onopen?.());
    }
    send(text: string) {
      for (const { id, connect, rpc } of text.split('\n').map((line) => JSON.parse(line))) {
        if (connect) queueMicrotask(() => receive({ id, connect: { ping: 600, pong: true, subs: { 'c:1': {} } } }));
        else if (rpc?.method === 'Assistants.OpenAnswers') setTimeout(() => receive({ id, rpc: { data: {} } }), 500);
        else requests.push({ id, method: rpc?.method });
      }
    }
    close() {}
  }
  async function reply(method: string, data: object) {
    await settle();
    const index = requests.findIndex((request) => request.method === method);
    expect(index, method).not.toBe(-1);
    receive({ id: requests.splice(index, 1)[0]!.id, rpc: { data } });
    await settle();
  }
  async function push(data: object) {
    receive({ push: { channel: 'c:1', pub: { data } } });
    await settle();
  }
  const kith = await KithClient.open({
    url: 'http://kith.test',
    token: tokenOf('ann'),
    websocket: FakeSocket,
    ...options,
  });
  await reply('Dialogs.List', {});
  await reply('Dialogs.Sync', syncPage(5));
  const timeline = kith.timeline(1);
  await reply('Messages.History', { events: [message(5, 'first')], more_before: true });
  await reply('Reactions.List', {});
  const sent = () => requests.flatMap((request) => request.method ?? []);
  const frame = (data: object) => receive(data);
  return { kith, timeline, reply, push, frame, sent, sockets, texts: () => timeline.messages.value.map((m) => m.text) };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('editing a caption keeps the photo', async () => {
  const { kith, push } = await open();
  await push({ ...message(6, '', 'ann'), body: { content: { image: { media: { ref: 'a' }, caption: 'old' } } } });
  await kith.edit(1, 6, 'new');
  expect(kith.outbox.items.value[0]?.request).toMatchObject({
    content: { image: { media: { ref: 'a' }, caption: 'new' } },
  });
  await kith.close();
});

test("a chat's app data and the unread totals follow a change of its type", async () => {
  const { kith, push, reply } = await open();
  await push(message(6, 'unread'));
  expect([...unreadCountByType(kith.chats.value)]).toEqual([['', 1]]);
  const details = { external_id: 'booking:1', custom_type: 'booking', metadata: '{}' };
  await push({ type: 'GroupChanged', seq: 7, body: { details } });
  const dialog = { conversation_id: 1, info: { type: 'GROUP', details }, state: { head: 7, unread: 1 } };
  await reply('Dialogs.Sync', { token: '7', epoch: 'first', dialogs: [{ dialog, through: 7 }] });
  expect(kith.chats.value).toMatchObject([{ externalId: 'booking:1', customType: 'booking', metadata: '{}' }]);
  expect([...unreadCountByType(kith.chats.value)]).toEqual([['booking', 1]]);
  await kith.close();
});

test('the list skips a deleted last message, without fetching history', async () => {
  const { kith, timeline, push, reply, sent } = await open();
  timeline.close();
  let text: string | undefined;
  kith.chats.subscribe((chats) => (text = chats[0]?.lastMessage?.text));
  await push(message(6, 'second'));
  await push({ type: 'MessageRevoked', seq: 7, body: { seq: 6 } });
  expect(text).toBe('first');
  await push({ type: 'MessageRevoked', seq: 8, body: { seq: 5 } });
  expect(text).toBeUndefined();
  const dialog = { conversation_id: 1, info: { type: 'GROUP' }, state: { head: 8, last: message(4, 'older') } };
  await reply('Dialogs.Sync', { token: '8', epoch: 'first', dialogs: [{ dialog, through: 8 }] });
  expect(text).toBe('older');
  expect(sent()).not.toContain('Messages.History');
  await kith.close();
});

test('an exception in a subscriber does not fail send', async () => {
  const onError = vi.fn();
  const { kith, timeline } = await open({ onError });
  timeline.messages.subscribe((messages) => messages.map((m) => m.seq!.toString()));
  await kith.send(1, 'has no seq yet');
  expect(onError).toHaveBeenCalled();
  await kith.close();
});

test('two clients share no state, and leave no timer after close', async () => {
  const [ann, cat] = [await open(), await open({ token: tokenOf('cat') })];
  await ann.push(message(6, 'for ann'));
  await cat.kith.send(1, 'from cat');
  expect(ann.texts()).toEqual(['first', 'for ann']);
  expect(cat.texts()).toEqual(['first', 'from cat']);
  cat.kith.watchUser('bob');
  cat.kith.sendTyping(1);
  cat.timeline.markRead();
  await settle();
  const flushed = expect(cat.kith.outbox.flush()).rejects.toMatchObject({ code: 'offline' });
  await ann.kith.close();
  expect(cat.kith.status.value).toBe('online');
  await cat.kith.close();
  await flushed;
  await vi.advanceTimersByTimeAsync(0);
  expect(vi.getTimerCount()).toBe(0);
});

test('an event after a gap waits for the sync', async () => {
  const { push, reply, texts } = await open();
  await push(message(7, 'third'));
  await push(message(8, 'fourth'));
  expect(texts()).toEqual(['first']);
  await reply('Dialogs.Sync', syncPage(7, message(6, 'second'), message(7, 'third')));
  expect(texts()).toEqual(['first', 'second', 'third', 'fourth']);
});

test('listeners get missed events once and in order, whether they come live or from the sync', async () => {
  const { kith, push, reply } = await open();
  const seqs: unknown[] = [];
  kith.events.subscribe((event) => event.type !== 'Connected' && seqs.push(event.seq ?? event.type));
  await push(message(6, 'live'));
  kith.reconnect();
  await settle();
  await push(message(8, 'overtakes the sync'));
  await reply('Dialogs.Sync', syncPage(9, ...[6, 7, 8, 9].map((seq) => message(seq, 'synced'))));
  await push(message(9, 'late'));
  await push(message(10, 'live'));
  expect(seqs).toEqual([6, 7, 8, 9, 10]);
  await reply('Dialogs.Sync', truncatedPage(message(50, 'after a long gap')));
  expect(seqs.slice(5)).toEqual(['AccessChanged', 50]);
});

test('a sync that omits only events that arrived live keeps the history', async () => {
  const { kith, push, reply, texts } = await open();
  await push(message(6, 'second'));
  kith.reconnect();
  await reply('Dialogs.Sync', truncatedPage(message(7, 'third')));
  expect(texts()).toEqual(['first', 'second', 'third']);
  kith.reconnect();
  await reply('Dialogs.Sync', truncatedPage(message(9, 'after a gap')));
  expect(texts()).toEqual(['after a gap']);
});

test('a sync that was interrupted between pages is followed by another', async () => {
  const { kith, reply, texts } = await open();
  kith.reconnect();
  await reply('Dialogs.Sync', { token: 'page 2', more: true });
  kith.reconnect();
  await reply('Dialogs.Sync', { token: 'as of the first page' });
  await reply('Dialogs.Sync', syncPage(6, message(6, 'sent while offline')));
  expect(texts()).toEqual(['first', 'sent while offline']);
});

test('unchanged messages and chats keep their identity', async () => {
  const { kith, timeline, push, reply } = await open();
  const [first] = timeline.messages.value;
  await push(message(6, 'second'));
  const messages = timeline.messages.value;
  expect(messages[0]).toBe(first);
  const resync = async () => {
    kith.reconnect();
    await reply('Dialogs.Sync', syncPage(6, message(6, 'second')));
    return kith.chats.value;
  };
  expect(await resync()).toBe(await resync());
  expect(timeline.messages.value).toBe(messages);
});

test('the stall timeout doubles up to its cap, and a response resets it', async () => {
  const { kith, reply, sockets } = await open();
  async function secondsUntilReplaced() {
    const start = Date.now();
    const count = sockets.length;
    while (sockets.length === count && Date.now() - start < 100_000) await vi.advanceTimersByTimeAsync(100);
    return Math.round((Date.now() - start) / 1000);
  }
  await kith.send(1, 'unanswered');
  for (const seconds of [10, 20, 40, 80, 80]) expect(await secondsUntilReplaced()).toBe(seconds);
  await reply('Messages.Send', { seq: 6 });
  await reply('Dialogs.Sync', syncPage(5));
  expect(await secondsUntilReplaced()).toBe(100); // An idle socket stays.
  await kith.send(1, 'unanswered');
  expect(await secondsUntilReplaced()).toBe(10);
});

test('a return to the foreground keeps a socket that answers', async () => {
  const { kith, push, reply, sockets } = await open({ stayConnected: true });
  kith.setForeground(true);
  await reply('Messages.Limits', {});
  expect(sockets).toHaveLength(1);
  kith.setForeground(true);
  await push(message(6, 'any data will do'));
  await vi.advanceTimersByTimeAsync(4000);
  expect(sockets).toHaveLength(1);
  kith.setForeground(true);
  await vi.advanceTimersByTimeAsync(900); // The fake server's round trip is 500 ms.
  expect(sockets).toHaveLength(1);
  await settle();
  expect(sockets).toHaveLength(2);
});

test('a flush replaces a silent socket, sends before it syncs, and lasts while it makes progress', async () => {
  const { kith, reply, sent, sockets } = await open();
  for (let i = 0; i < 10; i++) await kith.send(1, `${i}`);
  kith.setForeground(false);
  await vi.advanceTimersByTimeAsync(2500);
  expect([sockets.length, sent()]).toEqual([2, ['Messages.Send']]);
  for (let seq = 6; seq < 11; seq++) {
    await vi.advanceTimersByTimeAsync(3400);
    await reply('Messages.Send', { seq });
  }
  expect(kith.status.value).toBe('syncing');
  await vi.advanceTimersByTimeAsync(1000);
  expect(kith.status.value).toBe('connecting');
});

test('a pending reaction merges with another spelling of its emoji', async () => {
  const { kith, timeline, push, reply } = await open();
  await push({ type: 'Reacted', seq: 6, by: 'bob', body: { seq: 5 } });
  await reply('Reactions.List', { messages: [{ seq: 5, counts: [{ emoji: '\u2764\ufe0f', count: 1 }] }] });
  await kith.react(1, 5, ['\u2764']);
  expect(timeline.messages.value[0]!.reactions).toMatchObject([{ count: 2, mine: true }]);
});

test('a queued edit or deletion shows at once, and until its event arrives', async () => {
  const { kith, push, reply, texts } = await open();
  await push(message(6, 'tpyo', 'ann'));
  await push(message(7, 'oops', 'ann'));
  await kith.edit(1, 6, 'typo');
  const deletion = await kith.delete(1, 7);
  expect(texts().slice(1)).toEqual(['typo']);
  await kith.outbox.discard(deletion);
  await settle();
  await reply('Messages.Edit', { seq: 8 });
  expect([kith.outbox.items.value, texts().slice(1)]).toEqual([[], ['typo', 'oops']]);
});

test('a message carries the read marker from when it was queued', async () => {
  const { kith, timeline, push } = await open();
  await push(message(6, 'seen'));
  timeline.markRead();
  await push(message(7, 'unseen'));
  await kith.send(1, 'hello');
  expect(kith.outbox.items.value[0]?.request).toMatchObject({ last_seen_seq: 6 });
});

test('a text does not overtake a file that is still being copied', async () => {
  const { kith } = await open();
  const ids = await Promise.all([kith.sendFile(1, new Uint8Array(3), { name: 'a' }), kith.send(1, 'after')]);
  expect(kith.outbox.items.value.map((item) => item.id)).toEqual(ids);
});

test('an upload that was under way does not revive an item that has failed', async () => {
  const { kith, reply, sent } = await open();
  await kith.sendFile(1, new Uint8Array(3), { name: 'a' });
  await vi.waitUntil(() => sent().includes('Files.Begin'));
  kith.core.outbox.markFailed(kith.outbox.items.value[0]!, new KithError('denied', 'no longer encrypted'));
  await reply('Files.Begin', { ref: 'f' });
  expect(kith.outbox.items.value.map((item) => item.error?.code)).toEqual(['denied']);
});

test('an oversized call fails without being sent', async () => {
  const { kith, sent } = await open();
  await expect(kith.call('Groups.Create', { request_id: '1', name: '字'.repeat(22_000) })).rejects.toMatchObject({
    code: 'too_large',
  });
  expect(sent()).toEqual([]);
});

test('reactions are refetched only without a signal, and again if they change during the request', async () => {
  const { timeline, push, frame, reply, sent } = await open();
  const reacted = (seq: number) => ({ type: 'Reacted', seq, by: 'bob', body: { seq: 5 } });
  const likes = (count: number) => ({ seq: 5, counts: [{ emoji: '👍', count }] });
  const count = () => timeline.messages.value[0]!.reactions[0]?.count;
  const pushed = push(reacted(6));
  frame({ push: { message: { data: { type: 'ReactionCountsChanged', channel: 'c:1', by: 'bob', body: likes(1) } } } });
  await pushed;
  expect([count(), sent()]).toEqual([1, []]);
  await push(reacted(7));
  await push(reacted(8));
  await reply('Reactions.List', { messages: [likes(2)] });
  await reply('Reactions.List', { messages: [likes(3)] });
  expect([count(), sent()]).toEqual([3, []]);
});

test('userId opens the data of a user who was not the last, without a token', async () => {
  const storage = memoryStorage();
  await (await open({ storage })).kith.close();
  const { kith: other } = await open({ storage, token: tokenOf('cat') });
  await other.close();
  const getToken = () => new Promise<string>(() => {});
  const kith = await KithClient.open({ ...other.options, token: undefined, getToken, userId: 'ann' });
  expect([kith.userId, kith.chats.value.length]).toEqual(['ann', 1]);
});

test('a slow history page does not bring back a deleted message', async () => {
  const { timeline, push, reply, texts } = await open();
  void timeline.loadOlder();
  await push({ type: 'MessageRevoked', seq: 6, body: { seq: 4 } });
  await reply('Messages.History', { events: [message(3, 'kept'), message(4, 'deleted')] });
  expect(texts()).toEqual(['kept', 'first']);
});

test('equal messages keep their IDs, whether the reply or the event comes first', async () => {
  const { kith, timeline, push, reply } = await open();
  const ids = await Promise.all([kith.send(1, 'ok'), kith.send(1, 'ok')]);
  const seen = new Set<string>();
  timeline.messages.subscribe((messages) => void seen.add(messages.map((m) => m.id).join()));
  await reply('Messages.Send', { seq: 6 });
  await push(message(6, 'ok', 'ann'));
  await push(message(7, 'ok', 'ann'));
  await reply('Messages.Send', { seq: 7 });
  expect([...seen]).toEqual([`1:5,${ids}`]);
  expect(timeline.messages.value.map((m) => m.seq)).toEqual([5, 6, 7]);
});

test('a client that opened offline stops if its token belongs to another user', async () => {
  const storage = memoryStorage();
  const first = await open({ storage });
  await first.kith.send(1, 'unsent');
  await first.kith.close();
  const getToken = vi.fn().mockRejectedValue(new Error('offline'));
  const kith = await KithClient.open({ ...first.kith.options, token: undefined, getToken, onError() {} });
  expect([kith.userId, kith.chats.value.length, kith.outbox.items.value.length]).toEqual(['ann', 1, 1]);
  getToken.mockResolvedValue(tokenOf('eve'));
  await vi.advanceTimersByTimeAsync(20_000);
  expect([kith.status.value, kith.chats.value, kith.outbox.items.value]).toEqual(['signed_out', [], []]);
  expect(kith.core.connection.closeCode.value).toBeTruthy(); // It releases the encryption engine's lock.
  expect(JSON.stringify([...(await storage.read(''))])).toContain('unsent');
});

const otherTokens = [tokenOf('eve'), tokenOf('ann', { tenant: 'other' }), tokenOf('ann', { device: 'other' })];

test('a client without encryption accepts a token for another device', async () => {
  const token = tokenOf('ann', { device: 'other' });
  const { kith } = await open({ getToken: async () => token });
  expect(await kith.getToken(true)).toBe(token);
});

test.each(otherTokens)(
  'an encrypting client stops if a new token names another user, tenant or device: %#',
  async (token) => {
    const { kith } = await open({ getToken: async () => token, onError() {} });
    kith.core.hooks.fileEncryption = {} as never; // As the encryption plugin does.
    await expect(kith.getToken(true)).rejects.toMatchObject({ code: 'unauthorized' });
    expect(kith.status.value).toBe('signed_out');
  },
);

test.each(otherTokens)('KithAuth stores no refreshed token for another user, tenant or device: %#', async (token) => {
  let access_token = tokenOf('ann');
  const fetch = async () => Response.json({ tokens: { access_token } });
  const auth = new KithAuth({ url: 'http://kith.test', storage: memoryStorage(), fetch });
  await auth.signInWithPassword('ann', 'password');
  access_token = tokenOf('ann', { exp: 2 });
  expect(await auth.getToken(true)).toBe(access_token);
  access_token = token;
  await expect(auth.getToken(true)).rejects.toMatchObject({ code: 'unauthorized', reason: 'session_mismatch' });
  await expect(auth.getToken(false)).rejects.toMatchObject({ code: 'unauthorized' });
});

test('calls and the outbox use HTTP for the methods that need it', async () => {
  const fetch = vi.fn().mockResolvedValue({ ok: true, json: async () => ({}) });
  const { kith } = await open({ fetch });
  await kith.call('SignIn.Methods', {});
  await kith.outbox.enqueue('Premium.Refresh', {});
  await kith.outbox.flush();
  expect(fetch.mock.calls.map(([url, { headers }]) => [url, headers.Authorization])).toEqual([
    ['http://kith.test/v1/SignIn.Methods', undefined],
    ['http://kith.test/v1/Premium.Refresh', `Bearer ${tokenOf('ann')}`],
  ]);
});

test('signOut erases the data of a session that ended while the app was closed', async () => {
  const storage = memoryStorage();
  await (await open({ storage })).kith.close();
  const erase = vi.fn();
  const getToken = () => Promise.reject(new KithError('unauthorized', ''));
  const kith = await KithClient.open({
    url: 'http://kith.test',
    storage,
    getToken,
    plugins: [() => ({ erase })],
    onError() {},
  });
  await kith.signOut();
  expect(await storage.read('')).toEqual(new Map());
  expect(erase).toHaveBeenCalled();
});

test.each([
  ['local', (kith: KithClient) => kith.signOut()],
  ['remote', (kith: KithClient) => (kith.core.connection.closeCode.value = 4502)],
])('a %s sign-out erases the storage and plugins, even if the app closes the client at once', async (_, signOut) => {
  const erase = vi.fn();
  const rows = memoryStorage();
  const close = vi.fn(async () => expect(await rows.read('')).toEqual(new Map()));
  const fetch = vi.fn().mockRejectedValue(new Error('offline'));
  const { kith } = await open({ storage: { ...rows, close }, plugins: [() => ({ erase })], fetch, onError() {} });
  kith.status.subscribe((status) => status === 'signed_out' && kith.close());
  await signOut(kith);
  await kith.close();
  expect(erase).toHaveBeenCalledOnce();
});

test('a getToken that hangs is called again', async () => {
  const getToken = vi.fn(() => new Promise<string>(() => {}));
  void KithClient.open({ url: 'http://kith.test', getToken });
  await vi.advanceTimersByTimeAsync(45_000);
  expect(getToken).toHaveBeenCalledTimes(2);
});

test('a partial sync is retried with backoff, even if it repeats a reset', async () => {
  const { kith, reply, sent } = await open({ backoff: { min: 4000, max: 4000 } });
  const { dialogs } = syncPage(5);
  kith.core.sync.scheduleSync();
  await reply('Dialogs.Sync', { token: 'partial', partial: true, dialogs: [{ ...dialogs[0], reset: true }] });
  await reply('Messages.History', { events: [message(5, 'first')] });
  expect(kith.hasUnavailableChats.value).toBe(true);
  expect(sent()).not.toContain('Dialogs.Sync');
  await vi.advanceTimersByTimeAsync(4000);
  await reply('Dialogs.Sync', syncPage(5));
  expect(kith.hasUnavailableChats.value).toBe(false);
  await kith.close();
});

test('a partial sync is not retried during a flush in the background', async () => {
  const { kith, reply, sent } = await open({ backoff: { min: 1000, max: 1000 } });
  await kith.send(1, 'keeps the client connected');
  kith.core.sync.scheduleSync();
  await reply('Dialogs.Sync', { token: 'partial', partial: true });
  kith.setForeground(false);
  await vi.advanceTimersByTimeAsync(1500);
  expect(kith.status.value).toBe('online');
  expect(sent()).not.toContain('Dialogs.Sync');
  await kith.close();
});

/** openThread returns a client with an open thread 8, whose root is message 5. */
async function openThread(replies: object[], options?: Partial<ClientOptions>) {
  const client = await open(options);
  const opened = client.kith.openThread(1, 5);
  await client.reply('Threads.Open', { thread: { thread_id: 8, seq: 5, replies: replies.length }, rights: ['SEND'] });
  const thread = client.kith.timeline(await opened);
  return { ...client, thread, answer: () => client.reply('Messages.History', { events: replies }) };
}

test('a thread opens offline, without the replies that have expired', async () => {
  const storage = memoryStorage();
  const timed = { ...message(3, ''), at: Date.now(), body: { ...message(3, 'timed').body, auto_delete_seconds: 60 } };
  const { kith, answer } = await openThread([message(2, 'kept'), timed], { storage });
  await answer();
  await kith.close();
  await vi.advanceTimersByTimeAsync(60_000);
  const offline = await KithClient.open({
    ...kith.options,
    websocket: class {
      close() {}
    },
  });
  const thread = offline.timeline(await offline.openThread(1, 5));
  expect(thread.messages.value.map((m) => m.text)).toEqual(['kept']);
  await offline.close();
});

test('a thread that was deleted while the client was offline leaves the storage', async () => {
  const storage = memoryStorage();
  const stored = async () => JSON.stringify([...(await storage.read(''))]);
  const { kith, thread, answer, reply } = await openThread([message(2, 'a reply')], { storage });
  await answer();
  thread.close();
  await vi.advanceTimersByTimeAsync(1000);
  expect(await stored()).toContain('a reply');
  kith.reconnect();
  await reply('Threads.List', {});
  await kith.close();
  expect(await stored()).not.toContain('a reply');
});

test('a late history page does not bring back the replies of a deleted thread', async () => {
  const { kith, thread, answer, push } = await openThread([message(2, 'mine', 'ann')]);
  await push({ type: 'MessageRevoked', seq: 6, body: { seq: 5, with_replies: true } });
  await answer();
  expect(thread.messages.value).toEqual([]);
  await kith.close();
});
