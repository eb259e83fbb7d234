import type { Message } from '@kith/sdk/log';
import { beforeEach, expect, test, vi } from 'vitest';

const rows = new Map<string, unknown>();
const queued: object[] = [];
const poll = { seq: 4, options: ['Tea', 'Coffee'], mine: [2], result: { votes: [1, 1], voters: 2 } };
let type = 'GROUP';
vi.doMock('../../api/socket.ts', () => ({ call: async () => ({ polls: [poll] }) }));
vi.doMock('../../store/outbox.ts', () => ({ pending: () => queued }));
vi.doMock('../../store/sync.ts', () => ({ onEvent() {} }));
vi.doMock('../../store/state.ts', () => ({ dialogs: { value: { get: () => ({ info: { type } }) } } }));
vi.doMock('../../store/threads.ts', () => ({ chatOf: (id: number) => id }));
vi.doMock('../../store/persist.ts', () => ({ load: async () => rows, save: rows.set.bind(rows) }));
vi.doMock('../../components/text/preview.ts', () => ({ pollOf: () => 'Drink?' }));

/** reload returns the module as a new page would find it. */
async function reload() {
  vi.resetModules();
  return import('./polls.ts');
}

const fetchPoll = async () => (await reload()).fetchPolls(7, [{ seq: 4, body: {} } as Message]);

beforeEach(() => rows.clear());

test('a vote survives a reload without a connection, and so does a queued change of it', async () => {
  await fetchPoll();
  const { pollState, isFetched } = await reload();
  expect(pollState(7, 4)).toMatchObject({ mine: [2], result: poll.result });
  expect(isFetched(7, 4)).toBe(false);
  queued.push({ request: { seq: 4, options: [1] } });
  expect(pollState(7, 4)).toMatchObject({ mine: [1], result: { votes: [2, 0], voters: 2 } });
  expect(JSON.stringify([...rows]), 'the text would outlive a deleted message').not.toContain('Tea');
});

test("a tribe's polls are not stored", async () => {
  type = 'TRIBE';
  await fetchPoll();
  expect(rows.size).toBe(0);
});
