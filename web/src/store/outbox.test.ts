import { signal } from '@preact/signals';
import { expect, it, vi } from 'vitest';

const open = signal(false);
const happened: string[] = [];
vi.doMock('../api/link.ts', () => ({
  open,
  async call(_: string, { request_id, question }: { request_id: string; question?: string }) {
    if (question) throw new Error('no polls here');
    happened.push(request_id);
    await new Promise((resolve) => setTimeout(resolve));
    happened.push(request_id.toUpperCase());
  },
}));
const { flush, outbox, post } = await import('./outbox.ts');

/** afterACut has a small letter for each call that leaves, and a capital for its reply. */
async function afterACut(...deeds: [string, object][]) {
  [open.value, happened.length] = [false, 0];
  const all = deeds.map(([method, request], i) => post(method as never, request as never, { id: 'abcd'[i]! }));
  open.value = true;
  flush();
  await Promise.all(all);
  return happened.join('');
}

it('sends to two chats side by side', async () => {
  expect(await afterACut(['Messages.Send', { conversation_id: 1 }], ['Messages.Send', { conversation_id: 2 }])).toBe('abAB');
});

it('keeps a forward in the order of both its chats', async () => {
  expect(await afterACut(['Messages.Send', { conversation_id: 1 }], ['Messages.Forward', { conversation_id: 2, to_conversation_id: 1 }], ['Messages.Revoke', { conversation_id: 2 }])).toBe('aAbBcC');
});

it('lets nothing overtake a ban or a block', async () => {
  expect(await afterACut(['Groups.Remove', { conversation_id: 1 }], ['Privacy.Block', {}], ['Messages.Send', { conversation_id: 2 }])).toBe('aAbBcC');
});

it('keeps a poll that is refused', async () => {
  await expect(afterACut(['Polls.Create', { conversation_id: 1, question: 'When?' }])).rejects.toThrow();
  expect(outbox.value).toMatchObject([{ refused: 'no polls here' }]);
});
