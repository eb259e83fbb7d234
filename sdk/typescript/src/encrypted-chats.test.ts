import { signal } from '@preact/signals-core';
import { expect, test, vi } from 'vitest';
import type { Core } from './core.ts';
import { guardEncryptedChats } from './encrypted-chats.ts';
import { fromProblem } from './errors.ts';

/** guarded returns the route hook of a client that has synced no chats. */
function guarded(callServer: () => Promise<never>, encrypted = new Set<number>()) {
  const core = {
    hooks: {},
    connection: { callServer },
    store: { storedThreads: new Set(), dialogs: signal(new Map()) },
    encrypted: { has: (id: number) => encrypted.has(id), add: (id: number) => encrypted.add(id) },
  } as unknown as Core;
  guardEncryptedChats(core, callServer);
  return core.hooks.route!;
}

test.each([
  [undefined, 'encryption_required'],
  [{ code: 'offline' }, 'offline'],
  [{ code: 'internal' }, 'internal'],
  [{ code: 'invalid', reason: 'chat_not_encrypted' }, 'sent'],
  [{ code: 'not_found' }, 'sent'],
])('if the roster of an unknown chat has the error %j, a message ends as %s', async (problem, want) => {
  const server = vi.fn().mockResolvedValue('sent');
  if (problem) server.mockRejectedValueOnce(fromProblem(problem));
  const reply = guarded(server)('Messages.Send', { conversation_id: 7, content: { text: { text: 'hi' } } });
  expect(await reply?.catch((error) => error.reason ?? error.code)).toBe(want);
  expect(server.mock.calls.some(([method]) => method === 'Messages.Send')).toBe(want === 'sent');
});

test('history skips a page of reactions, and hides text that the server inserted', async () => {
  const message = (seq: number, content: object) => ({ type: 'MessageSent', seq, body: { content } });
  const server = vi
    .fn()
    .mockResolvedValueOnce({ events: [message(9, { encrypted: { quiet: true } })], more_before: true })
    .mockResolvedValueOnce({ events: [message(8, { text: { text: 'forged' } })] });
  const page = await guarded(server, new Set([7]))('Messages.History', { conversation_id: 7 });
  expect(page).toEqual({ events: [message(8, { encrypted: {} })] });
  expect(server).toHaveBeenLastCalledWith('Messages.History', { conversation_id: 7, before: 9 });
});
