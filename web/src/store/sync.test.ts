import { expect, test, vi } from 'vitest';
import { signal } from '@preact/signals';
import type { Listener } from '@kith/sdk/connection';
import { kith } from '../api/client.ts';
import { saveSession } from '../api/session.ts';
import { throttled } from '../api/throttle.ts';
import { fromPage, type Log } from '@kith/sdk/log';
import { enqueue } from './outbox.ts';
import { dialog, log } from './state.ts';
import { onEvent, scheduleSync, startSync, trackConversation } from './sync.ts';

const replies = vi.hoisted(() => ({}) as Record<string, object>);
vi.mock('@kith/sdk/connection', async (original) => {
  const actual = await original<typeof import('@kith/sdk/connection')>();
  const { signal } = await import('@preact/signals');
  const createConnection = (context: never) => ({
    ...actual.createConnection(context),
    connected: signal(true),
    connect(_: string, listener: object) {
      replies.listener = listener;
    },
    call: async (method: string) => replies[method] ?? {},
  });
  return { ...actual, createConnection };
});

/** synced holds the next replies to Dialogs.Sync. */
const synced: object[] = [];
Object.defineProperty(replies, 'Dialogs.Sync', { get: () => synced.shift() ?? { token: 'new' } });

const said = (...seqs: number[]) => ({
  events: seqs.map((seq) => ({ type: 'MessageSent', seq, body: {} })),
  more_before: true,
});
const seqs = (conversation: number) => log(conversation).value.rows.map((row) => row.seq);

test('after a recovery of the server, the open chat has its messages, and a repeated reply leaves no gap in another', async () => {
  saveSession(`header.${btoa('{"sub": "ann"}').replaceAll('=', '')}.signature`);
  await startSync();
  replies['Messages.History'] = said(6);
  trackConversation(1);
  await vi.waitFor(() => expect(seqs(1)).toEqual([6]));

  replies['Messages.History'] = said(6, 7, 8);
  const dialogs = [1, 2].map((conversation_id) => ({ dialog: { conversation_id, state: { head: 8 } }, through: 8 }));
  synced.push({ reset: true, token: 'new', dialogs });
  scheduleSync();
  await vi.waitFor(() => expect(seqs(1)).not.toEqual([6]));
  expect.soft(seqs(1)).toEqual([6, 7, 8]);

  for (const reply of [{ seq: 7 }, { seq: 9 }, { seq: 10, rewritten: true }]) {
    replies['Messages.Send'] = reply;
    await enqueue('Messages.Send', { conversation_id: 2, content: {} });
  }
  expect(seqs(2)).toEqual([9]);
});

test('the server cannot put text into an encrypted chat, even if it stops calling the chat encrypted', async () => {
  const text = (seq: number) => ({
    type: 'MessageSent',
    seq,
    by: 'bob',
    body: { content: { text: { text: 'forged' } } },
  });
  for (const [head, encrypted] of [
    [1, true],
    [2, false],
  ] as const) {
    const item = { conversation_id: 9, info: { encrypted }, state: { head, last: text(head) } };
    synced.push({ token: 'new', dialogs: [{ dialog: item, events: [text(head)], through: head }] });
    scheduleSync();
    await vi.waitFor(() => expect(dialog(9)?.state?.head).toBe(head));
  }
  (replies.listener as Listener).event('c:9', text(3) as never);
  expect(dialog(9)).toMatchObject({ info: { encrypted: true }, state: { head: 3, unread: 1 } });
  expect(JSON.stringify([dialog(9), log(9).value])).not.toContain('forged');
});

test('a flood in a chat that is not open fills neither the memory nor the line of questions', async () => {
  vi.useFakeTimers();
  const { event } = replies.listener as Listener;
  for (let seq = 1; seq <= 1000; seq++) event('c:3', said(seq).events[0] as never);
  expect(seqs(3).length).toBeLessThan(300);

  let [requests, before] = [0, -1];
  Object.defineProperty(replies, 'Messages.History', {
    get: () => {
      requests++;
    },
  });
  kith.core.throttle.backOff();
  for (let seq = 901; seq <= 1000; seq++) event('c:3', { type: 'MessageEdited', body: { seq } } as never);
  throttled(() => {
    before = requests;
  });
  await vi.advanceTimersByTimeAsync(60_000);
  expect([before, requests]).toEqual([1, 100]);
});

test('what a recovery brings after a sync has overtaken it leaves no gap', async () => {
  const { event } = replies.listener as Listener;
  const overtaken = [said(20, 21), said()].map(({ events }, i) => ({
    dialog: { conversation_id: 4 + i, state: { head: 21 } },
    through: 21,
    more: true,
    events,
  }));
  synced.push({ token: 'newer', dialogs: overtaken });
  scheduleSync();
  await vi.advanceTimersByTimeAsync(1000);
  for (const channel of ['c:4', 'c:5']) for (const seq of [3, 4, 22]) event(channel, said(seq).events[0] as never);
  expect([seqs(4), seqs(5)]).toEqual([[20, 21, 22], [22]]);
});

test('a live event that overtakes the sync shows at once, and listeners still get the missed events first', async () => {
  const syncs = async (head: number, events: object[]) => {
    synced.push({
      token: 'new',
      dialogs: [{ dialog: { conversation_id: 6, state: { head } }, through: head, events }],
    });
    scheduleSync();
    await vi.advanceTimersByTimeAsync(1000);
  };
  await syncs(1, said(1).events);
  const heard: number[] = [];
  const stop = onEvent((event) => event.type === 'MessageSent' && heard.push(event.seq));
  (replies.listener as Listener).event('c:6', said(4).events[0] as never);
  expect(seqs(6)).toEqual([1, 4]);
  await syncs(4, said(2, 3, 4).events);
  stop();
  expect(seqs(6)).toEqual([1, 2, 3, 4]);
  expect(heard).toEqual([2, 3, 4]);
});

test('an old part on the screen follows a sync, and is given up if the sync cannot say what has happened', async () => {
  vi.useFakeTimers();
  const old = signal<Log | undefined>({ ...fromPage(said(1, 2, 3) as never), after: true });
  trackConversation(7, old);
  const syncs = async (news: object) => {
    synced.push({
      token: 'new',
      dialogs: [{ dialog: { conversation_id: 7, state: { head: 900 } }, through: 900, ...news }],
    });
    scheduleSync();
    await vi.advanceTimersByTimeAsync(120_000);
  };
  await syncs({ events: [{ type: 'MessageRevoked', seq: 900, body: { seq: 1 } }], hidden: [2] });
  expect(old.value!.rows.map((row) => [row.seq, row.body])).toEqual([
    [1, { revoked: true }],
    [3, {}],
  ]);
  await syncs({ more: true });
  expect(old.value).toBeUndefined();
});
