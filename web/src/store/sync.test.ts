import { expect, test, vi } from 'vitest';
import { signal } from '@preact/signals';
import { post } from './outbox.ts';
import { log } from './state.ts';
import { soon, start, visit } from './sync.ts';

const replies = vi.hoisted(() => ({}) as Record<string, object>);
vi.mock('../api/link.ts', () => ({ open: signal(true), connect() {}, call: async (method: string) => replies[method] ?? {} }));
vi.mock('../api/session.ts', () => ({ signOuts: {}, random: () => String(Math.random()) }));
vi.mock('./keep.ts', () => ({ begin() {}, elect() {}, follow() {}, save() {}, load: async () => new Map() }));
vi.stubGlobal('self', globalThis);

const said = (...seqs: number[]) => ({ events: seqs.map((seq) => ({ type: 'MessageSent', seq, body: {} })), more_before: true });
const seqs = (conversation: number) => log(conversation).value.rows.map((row) => row.seq);

test('after a recovery of the server, the open chat has its messages, and a repeated reply leaves no gap in another', async () => {
  await start({ user: 'ann' } as never);
  replies['Messages.History'] = said(6);
  visit(1);
  await vi.waitFor(() => expect(seqs(1)).toEqual([6]));

  replies['Messages.History'] = said(6, 7, 8);
  const dialogs = [1, 2].map((conversation_id) => ({ dialog: { conversation_id, state: { head: 8 } }, through: 8 }));
  const pages = [{ reset: true, token: 'new', dialogs }];
  Object.defineProperty(replies, 'Dialogs.Sync', { get: () => pages.shift() ?? { token: 'new' } });
  soon();
  await vi.waitFor(() => expect(seqs(1)).not.toEqual([6]));
  expect.soft(seqs(1)).toEqual([6, 7, 8]);

  for (const seq of [7, 9]) {
    replies['Messages.Send'] = { seq };
    await post('Messages.Send', { conversation_id: 2, content: {} });
  }
  expect(seqs(2)).toEqual([9]);
});
