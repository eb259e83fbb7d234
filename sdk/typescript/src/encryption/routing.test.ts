import { expect, test } from 'vitest';
import { createRoute } from './routing.ts';

const core = { connection: { call: (...args: unknown[]) => args }, encrypted: { has: (id = 0) => id < 0 || id === 7 } };
const route = createRoute(core as never, () => 'engine' as never);

test.each([
  ['Messages.Send', { conversation_id: 1, content: { text: { text: '"conversation_id":-1' } } }],
  ['Groups.Invite', { conversation_id: 7 }],
  ['Calls.Signal', { conversation_id: 7 }],
  ['Messages.Revoke', { conversation_id: 7 }],
  ['Timers.SetAutoDelete', { conversation_id: 7 }],
  ['Folders.ChangeChats', { included_ids: [1, 7] }],
])('%s %j goes to the server', (method, request) => expect(route(method, request as object)).toBeUndefined());

test.each([
  ['Messages.Send', { conversation_id: 7 }],
  ['Messages.Send', { conversation_id: '7' }],
  ['Dialogs.SetDraft', { conversation_id: 7 }],
  ['Timers.Schedule', { conversation_id: 7 }],
  ['Search.Within', { conversation_id: 7 }],
  ['Future.Method', { conversation_id: 7 }],
  ['Messages.Forward', { conversation_id: 1, to_conversation_id: 7 }],
  ['Messages.Delete', { conversation_id: -5 }],
  ['Typing.Type', { conversation_id: -5 }],
  ['Folders.Create', { rules: { included_ids: [1, -5] } }],
])('%s %j stays on the device', (method, request) => expect(route(method, request as object)).toBe('engine'));

test('a question about a user does not name the secret chat', () =>
  expect(route('People.Get', { conversation_id: -5, user_ids: ['bob'] } as object)).toEqual([
    'People.Get',
    { user_ids: ['bob'] },
  ]));
