import { signal } from '@preact/signals';
import type { RightKind } from '@kith/sdk/types';
import { expect, test, vi } from 'vitest';
import { hasPermission } from '@kith/sdk/dialog';

const [group, channel, thread, comments] = [1, 2, 11, 12];
const rights: Record<number, RightKind[]> = { [thread]: ['SEND', 'SEND_POLLS'], [comments]: ['SEND'] };
const state = {
  dialogs: signal(
    new Map([
      [group, { info: { type: 'GROUP', role: 'OWNER' } }],
      [channel, { info: { type: 'CHANNEL', role: 'OWNER' } }],
    ]),
  ),
  log: () => signal({ rows: [] }),
  threads: {
    rootOf: (id: number) => rights[id] && { chat: id === thread ? group : channel, seq: 5 },
    rightsIn: (id: number) => rights[id],
    of: () => new Map(),
  },
};
vi.doMock('../api/client.ts', () => ({ kith: { state } }));
const { showsTyping, threadDialog } = await import('./threads.ts');

test("a group's thread has typing and polls, and a channel's comments have neither", () => {
  const offered = (id: number) => [showsTyping(id), hasPermission(threadDialog(id)!, 'send_polls')];
  expect(offered(thread)).toEqual([true, true]);
  expect(offered(comments)).toEqual([false, false]);
});
