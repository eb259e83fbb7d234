import { signal } from '@preact/signals';
import type { Listener } from '@kith/sdk/connection';
import { expect, it, vi } from 'vitest';
import { mentionResolvers } from './slots.ts';

const connected = signal(false);
let lossy = true;
const happened: string[] = [];
let listener: Listener;
const { createConnection } = await vi.importActual<typeof import('@kith/sdk/connection')>('@kith/sdk/connection');
vi.doMock('@kith/sdk/connection', async (original) => ({
  ...(await original()),
  createConnection: (context: never) => ({
    ...createConnection(context),
    connected,
    connect: (_: string, given: Listener) => (listener = given),
    async call(_: string, { request_id, question }: { request_id?: string; question?: string }) {
      if (!request_id) return {};
      if (request_id.startsWith('lost') && lossy) {
        connected.value = false;
        throw { retryable: true };
      }
      if (question) throw new Error('no polls here');
      happened.push(request_id);
      await new Promise((resolve) => setTimeout(resolve));
      happened.push(request_id.toUpperCase());
      return {};
    },
  }),
}));
vi.doMock('@kith/sdk/uploads', () => ({ createOutboxUploader: () => () => {} }));
const withTypedMentions = vi.fn();
mentionResolvers.add(withTypedMentions);
const kept = new Map<string, unknown>();
const save = vi.fn((key: string, value: unknown) => kept.set(key, value));
/** A read returns its snapshot only when this promise resolves. */
let readDone: Promise<unknown> | undefined;
vi.doMock('../api/database.ts', async (original) => ({
  ...(await original()),
  openDatabase: () => ({
    sharedName: 'outbox test',
    async write(changes: [string, unknown][]) {
      for (const change of changes) save(...change);
    },
    async read(key: string) {
      const rows = new Map([...kept].filter(([k]) => k.startsWith(key) && kept.get(k)));
      await readDone;
      return rows;
    },
  }),
}));
const { kith } = await import('../api/client.ts');
const { saveSession } = await import('../api/session.ts');
const { discard, resend, enqueue, outboxRules } = await import('./outbox.ts');
const { items: outbox, resume: flush, markFailed, replace } = kith.core.outbox;
saveSession(`header.${btoa('{"sub": "ann"}').replaceAll('=', '')}.signature`);
await kith.start({ outboxRules });

/**
 * afterACut queues actions offline and reconnects. It returns a lowercase letter for each call sent, and an uppercase
 * letter for each reply.
 */
async function afterACut(...actions: [string, object][]) {
  [connected.value, happened.length] = [false, 0];
  const all = actions.map(([method, request], i) => enqueue(method as never, request as never, { id: 'abcd'[i]! }));
  connected.value = true;
  flush();
  await Promise.all(all);
  return happened.join('');
}

it.each(['Messages.Send', 'Messages.Edit'])('repeats the lookup of a typed mention in %s', async (method) => {
  const content = { text: { text: '@bob' } };
  withTypedMentions.mockReset().mockRejectedValueOnce({ retryable: true }).mockResolvedValue(content);
  expect(await afterACut([method, { conversation_id: 1, content }])).toBe('aA');
  expect(withTypedMentions).toHaveBeenCalledTimes(2);
});

it('sends to two chats side by side', async () => {
  expect(await afterACut(['Messages.Send', { conversation_id: 1 }], ['Messages.Send', { conversation_id: 2 }])).toBe(
    'abAB',
  );
});

it('keeps a forward in the order of both its chats', async () => {
  expect(
    await afterACut(
      ['Messages.Send', { conversation_id: 1 }],
      ['Messages.Forward', { conversation_id: 2, to_conversation_id: 1 }],
      ['Messages.Revoke', { conversation_id: 2 }],
    ),
  ).toBe('aAbBcC');
});

it('lets nothing overtake a ban or a block', async () => {
  expect(
    await afterACut(
      ['Groups.Remove', { conversation_id: 1 }],
      ['Privacy.Block', {}],
      ['Messages.Send', { conversation_id: 2 }],
    ),
  ).toBe('aAbBcC');
});

it('sends messages after an earlier upload, but lets a deletion go first', async () => {
  [connected.value, happened.length] = [true, 0];
  const parts = [{ as: 'new', name: 'a.jpg', mime: 'image/jpeg', bytes: 1 }];
  void enqueue('Messages.Send', { conversation_id: 1 }, { id: 'photo', parts });
  const text = enqueue('Messages.Send', { conversation_id: 1 }, { id: 'text' });
  await enqueue('Messages.Revoke', { conversation_id: 1 }, { id: 'revoke' });
  await replace({ ...outbox.value[0]!, parts: [{ ...parts[0]!, done: true }] });
  flush();
  await text;
  expect(happened).toEqual(['revoke', 'REVOKE', 'photo', 'PHOTO', 'text', 'TEXT']);
});

it('writes what leaves at once only once', async () => {
  await enqueue('Messages.Send', { conversation_id: 1 }, { id: 'quick' });
  expect(save.mock.calls.filter(([key, value]) => key === 'outbox:quick' && value)).toHaveLength(1);
});

it('does not restore an item that was sent or discarded during a slow read', async () => {
  connected.value = false;
  happened.length = 0;
  readDone = enqueue('Messages.Send', { conversation_id: 1 }, { id: 'sent' });
  void enqueue('Messages.Send', { conversation_id: 1 }, { id: 'discarded' });
  listener.connected(); // Reads the items of other tabs.
  discard('discarded');
  connected.value = true;
  flush();
  await readDone;
  await new Promise((resolve) => setTimeout(resolve));
  expect(outbox.value).toEqual([]);
  expect(happened).toEqual(['sent', 'SENT']);
});

it('keeps a poll that is refused', async () => {
  await expect(afterACut(['Polls.Create', { conversation_id: 1, question: 'When?' }])).rejects.toThrow();
  expect(outbox.value).toMatchObject([{ error: { message: 'no polls here' } }]);
});

it('keeps the text of a message from an earlier visit that cannot be scheduled any more', () => {
  outbox.value = [
    { id: 'late', method: 'Timers.Schedule', at: 1, request: { conversation_id: 1, content: {}, at: 2 } as never },
  ];
  markFailed(outbox.value[0]!, new Error('too late') as never);
  expect(outbox.value).toEqual([
    {
      id: 'late',
      method: 'Messages.Send',
      at: 1,
      request: { conversation_id: 1, content: {} },
      error: { message: 'too late' },
    },
  ]);
});

it('does not repeat what the server may have forgotten, unless it protects somebody or the person says so', async () => {
  vi.useFakeTimers();
  [outbox.value, happened.length] = [[], 0];
  for (const [i, method] of [
    'Messages.Send',
    'Privacy.Unblock',
    'Groups.Remove',
    'Privacy.Block',
    'Consents.Withdraw',
  ].entries()) {
    const earlier = outbox.value;
    [outbox.value, connected.value] = [[], true];
    void enqueue(method as never, { conversation_id: i, delete_messages: method === 'Groups.Remove' } as never, {
      id: `lost ${method}`,
    });
    outbox.value = [...earlier, ...outbox.value];
  }
  for (const id of ['never left', 'sent by another tab']) void enqueue('Messages.Send', { conversation_id: 9 }, { id });
  await vi.advanceTimersByTimeAsync(0);
  kept.delete('outbox:sent by another tab');
  await vi.advanceTimersByTimeAsync(48 * 3_600_000);
  [lossy, connected.value] = [false, true];
  flush();
  await vi.advanceTimersByTimeAsync(1000);
  resend('lost Messages.Send');
  await vi.advanceTimersByTimeAsync(1000);
  expect(happened.filter((id) => id !== id.toUpperCase())).toEqual([
    'lost Privacy.Block',
    'lost Consents.Withdraw',
    'never left',
    'lost Messages.Send',
  ]);
  expect(outbox.value.map((s) => s.id)).toEqual(['sent by another tab']);
  expect(kept.get('warned')).toBe(3);
  expect([...kept.keys()].filter((key) => key.startsWith('undone:')).sort()).toEqual(
    ['Consents.Withdraw', 'Groups.Remove', 'Privacy.Unblock'].map((method) => `undone:lost ${method}`),
  );
});
