import type { MessageLimitsResponse } from '@kith/sdk/types';
import { expect, test, vi } from 'vitest';
import type { Dialog } from './dialog.ts';

let reply: MessageLimitsResponse = {};
const listeners: ((event: object) => void)[] = [];
vi.doMock('../api/socket.ts', () => ({ call: async () => reply }));
vi.doMock('./sync.ts', () => ({ onEvent: (listen: () => void) => listeners.push(listen) }));
vi.doMock('./features.ts', () => ({ offers: (feature: string) => feature === 'users_change_profiles' }));
const { usersMay } = await import('./message-limits.ts');
const { hasRight, may } = await import('./permissions.ts');

const owned: Dialog = { conversation_id: 1, info: { type: 'GROUP', role: 'OWNER' } };

test("until the limits arrive, the tenant's features say what users may do", () => {
  expect([usersMay('create_chats'), usersMay('change_profiles')]).toEqual([false, true]);
});

test.each<[MessageLimitsResponse, string[]]>([
  [{ cannot_create_chats: true }, ['create']],
  [{ cannot_change_members: true }, ['invite', 'ban']],
  [{ cannot_change_profiles: true }, ['edit']],
  [{}, []],
])('with the limits %j, even an owner is not offered %j', async (limits, want) => {
  reply = { ...limits, now: 1 };
  for (const listen of listeners) listen({ type: 'Connected' });
  const offered = () => ({
    create: usersMay('create_chats'),
    invite: may(owned, 'invite'),
    ban: hasRight(['BAN'], 'BAN'),
    edit: may(owned, 'change_info'),
    send: may(owned, 'send'),
    restrict: hasRight(['RESTRICT'], 'RESTRICT'),
  });
  const hidden = () => Object.entries(offered()).flatMap(([action, isOffered]) => (isOffered ? [] : action));
  await vi.waitFor(() => expect(hidden()).toEqual(want));
});
