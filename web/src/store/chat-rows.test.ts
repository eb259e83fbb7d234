import { signal } from '@preact/signals';
import { expect, onTestFinished, test, vi } from 'vitest';

const [lost, thread, kept] = [7001, 7002, 70011];
const rows = new Set<string>();
const dialogs = signal(new Map<number, object>());
const catchingUp = signal(false);
vi.doMock('../api/client.ts', () => ({ kith: { storage: { keys: async () => [...rows] } } }));
vi.doMock('../api/socket.ts', () => ({ connected: signal(true) }));
vi.doMock('./persist.ts', () => ({ save: (key: string) => rows.delete(key) }));
vi.doMock('./state.ts', () => ({ dialogs }));
vi.doMock('./sync.ts', () => ({ catchingUp, hasSynced: () => true }));
vi.doMock('./threads.ts', () => ({ chatOf: (id: number) => (id === thread ? lost : id) }));
const { eraseRowsOfLostChats } = await import('./chat-rows.ts');

const rowsOf = (id: number) => [
  `mine:polls:${id}`,
  `timer:${id}`,
  `once:${id}:4:`,
  `recording:${id}`,
  `thread-draft:${id}`,
  `unfinished-import/${id}`,
  `post:${id}`,
  `form:forward ${id} 4/comment`,
];

function list(...chats: number[]) {
  dialogs.value = new Map(chats.map((id) => [id, {}]));
}

test("a lost chat's rows and those of its threads are deleted when the sync ends", async () => {
  const staying = [...rowsOf(kept), `unsent-draft:${lost}`, `encrypted:${lost}`, `form:join ${lost}/text`];
  for (const key of [...rowsOf(lost), ...rowsOf(thread), ...staying]) rows.add(key);
  list(lost, kept);
  onTestFinished(eraseRowsOfLostChats());

  catchingUp.value = true;
  list(); // A full sync starts with an empty list.
  list(kept);
  catchingUp.value = false;
  await vi.waitFor(() => expect([...rows]).toEqual(staying));
});
