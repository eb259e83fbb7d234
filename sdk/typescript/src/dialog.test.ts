import { expect, test } from 'vitest';
import type { Event } from './types.ts';
import { applyEvent, dialogsIn, type Dialog } from './dialog.ts';

const said = (seq: number, by: string, mention?: string) =>
  ({
    type: 'MessageSent',
    seq,
    at: seq,
    by,
    body: {
      content: { text: { text: 'hi', entities: mention ? [{ type: 'mention', length: 2, value: mention }] : [] } },
    },
  }) as Event;
const dialog: Dialog = { conversation_id: 7, state: { head: 5, unread: 2, mentions: 1, read: 2 } };

test('a message of somebody else is unread, once', () => {
  const next = applyEvent(applyEvent(dialog, said(6, 'bob', 'ann'), 'ann'), said(6, 'bob', 'ann'), 'ann');
  expect(next).toMatchObject({ state: { head: 6, unread: 3, mentions: 2, read: 2 } });
});

test("a blocked user's @all is unread, but no mention", () => {
  const group: Dialog = { ...dialog, info: { type: 'GROUP' } };
  const text = { text: '@all', entities: [{ type: 'mention_all', length: 4 }] };
  const toAll = { ...said(6, 'bob'), body: { content: { text } } } as Event;
  expect(applyEvent(group, toAll, 'ann').state).toMatchObject({ unread: 3, mentions: 2 });
  expect(applyEvent(group, toAll, 'ann', true).state).toMatchObject({ unread: 3, mentions: 1 });
});

test.each([
  ['MISSED', 3],
  ['CANCELED', 3],
  ['COMPLETED', 2],
  ['DECLINED', 2],
])('only a missed call is unread: %s', (outcome, unread) => {
  const record = { ...said(6, 'bob'), body: { content: { call: { outcome } } } } as Event;
  expect(applyEvent(dialog, record, 'ann').state).toMatchObject({ unread, last: record });
});

test('a command is neither unread nor previewed', () => {
  const command = { ...said(6, 'bob'), body: { content: { custom: { type: 'refresh', quiet: true } } } } as Event;
  expect(applyEvent(dialog, command, 'ann').state).toEqual({ ...dialog.state, head: 6, deleted: false });
});

test('an own message leaves unread messages unread', () => {
  const { unread, mentions, read } = dialog.state!;
  expect(applyEvent(dialog, said(6, 'ann'), 'ann').state).toMatchObject({ unread, mentions, read, last: { seq: 6 } });
  const caughtUp = { ...dialog, state: { ...dialog.state, unread: 0 } };
  expect(applyEvent(caughtUp, said(6, 'ann'), 'ann').state).toMatchObject({ unread: 0, read: 6 });
});

test("the peer's message is no read receipt", () => {
  const direct = { ...dialog, state: { ...dialog.state, peer_read: 3 } };
  expect(applyEvent(direct, said(6, 'bob'), 'ann').state?.peer_read).toBe(3);
});

test('what the server has counted already is not counted again', () => {
  expect(applyEvent(dialog, said(5, 'bob'), 'ann')).toBe(dialog);
});

test('the last message is shown as it is now', () => {
  const next = applyEvent(
    applyEvent(dialog, said(6, 'bob'), 'ann'),
    { type: 'MessageRevoked', seq: 7, at: 7, body: { seq: 6 } },
    'ann',
  );
  expect(next.state?.last?.body).toEqual({ revoked: true });
});

test('pinned chats come first, in their order, then the latest', () => {
  const chats: Dialog[] = [
    { conversation_id: 1, joined_at: 9 },
    { conversation_id: 2, settings: { pinned: 2 } },
    { conversation_id: 3, joined_at: 8, settings: { archived: true } },
    { conversation_id: 4, joined_at: 1, state: { last: said(10, 'bob') } },
    { conversation_id: 5, settings: { pinned: 1 } },
    { conversation_id: 6, settings: { archived: true, hidden: true } },
  ];
  expect(dialogsIn(chats, 'chats').map((d) => d.conversation_id)).toEqual([5, 2, 4, 1]);
  expect(dialogsIn(chats, 'archive').map((d) => d.conversation_id)).toEqual([3]);
  expect(dialogsIn(chats, 'hidden').map((d) => d.conversation_id)).toEqual([6]);
});
