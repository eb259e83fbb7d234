import { expect, test } from 'vitest';
import { kith } from '../api/client.ts';
import { chats, nameOf, noteSent } from './state.ts';

test('an ID is shown as a name only if the loaded card has no other', () => {
  expect(nameOf({ user_id: '3djg3hmeot62' })).toBe('…');
  expect(nameOf({ user_id: '3djg3hmeot62', receivedAt: 1 })).toBe('3djg3hmeot62');
});

test('a chat moves up when a message is queued, and stays there until its event arrives', () => {
  const order = () => chats.value.map((d) => d.conversation_id);
  const { dialogs, me } = kith.core.store;
  me.value = 'ann';
  dialogs.value = new Map(
    [1, 2, 3].map((id) => [id, { conversation_id: id, joined_at: 10 - id, settings: { pinned: Number(id === 1) } }]),
  );
  const { items, create } = kith.core.outbox;
  items.value = [create('Dialogs.SetDraft', { conversation_id: 3 })];
  expect(order()).toEqual([1, 2, 3]);
  const message = create('Messages.Send', { conversation_id: 3 });
  items.value = [message];
  expect(order()).toEqual([1, 3, 2]);
  items.value = []; // Discarded.
  expect(order()).toEqual([1, 2, 3]);
  noteSent(message, { at: 20 });
  expect(order()).toEqual([1, 3, 2]);
});
