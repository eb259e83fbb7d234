import { expect, test, vi } from 'vitest';
import type { Context, SecretChat } from './context.ts';
import { EngineError } from './errors.ts';
import type { Olm } from './olm.ts';
import { scheduleDelivery } from './secret-queue.ts';

/** deliverOnce tries to deliver one queued payload, which the server refuses with an error. */
async function deliverOnce(type: 'close' | 'message', error: EngineError) {
  const removed = type === 'close';
  const secret = {
    id: 'chat',
    state: removed ? 'closed' : 'open',
    removed,
    since: Date.now(),
    device: { user: 'bob', address: 'phone' },
    queued: 1,
    sent: 0,
    acked: 0,
  };
  const chat = { id: -1, peer: 'bob', secret } as SecretChat;
  const chats = new Map([[chat.id, chat]]);
  const olm = { send: () => Promise.reject(error) } as unknown as Olm;
  let job: Promise<unknown> = Promise.resolve();
  const ctx = {
    chats,
    peers: new Map(),
    store: { scan: () => [['key', { n: 1, payload: { type } }]], deleteAll: vi.fn() },
    deleteChat: () => chats.delete(chat.id),
    schedule(_: string, work: (olm: Olm) => Promise<unknown>) {
      job = work(olm);
    },
  } as unknown as Context;
  scheduleDelivery(ctx, chat);
  const retries = await job.then(
    () => false,
    (thrown) => thrown === error,
  );
  return { retries, kept: chats.has(chat.id) };
}

const forbidden = new EngineError('denied', 'server_key_only');

test('a chat that is ended while the policy forbids writing never tells the peer', async () => {
  expect(await deliverOnce('close', forbidden)).toEqual({ retries: false, kept: false });
});

test('a chat that is ended offline tells the peer later', async () => {
  expect(await deliverOnce('close', new EngineError('offline'))).toEqual({ retries: true, kept: true });
});

test('an open chat stays while the policy forbids writing', async () => {
  expect(await deliverOnce('message', forbidden)).toEqual({ retries: true, kept: true });
});
