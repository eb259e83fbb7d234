import type { Message } from '@kith/sdk/log';
import { expect, test, vi } from 'vitest';
import { copyable, forwardable } from './forward.ts';

const [plain, encrypted, secret] = [1, 2, -3];
vi.mock('../../store/encrypted.ts', () => ({ isEncrypted: (id: number) => id !== 1 }));
vi.mock('../../store/encryption.ts', () => ({ isSecret: (id: number) => id < 0 }));
vi.mock('../../ui/sheet.tsx', () => ({}));

const message = (body: Message['body']) => ({ body: { content: { text: { text: 'hi' } }, ...body } }) as Message;

test('protected chats and secret chats are never a source', () => {
  expect(forwardable({ conversation_id: encrypted }, message({}))).toBe(true);
  expect(forwardable({ conversation_id: secret }, message({}))).toBe(false);
  for (const conversation_id of [plain, encrypted])
    expect(forwardable({ conversation_id, info: { protected: true } }, message({}))).toBe(false);
});

test.each<Message['body']>([
  { auto_delete_seconds: 60 },
  { forwarded: { ephemeral: true } },
  { generated: {} },
  { content: { sticker: { pack: 'otters' } } },
])('only the server forwards %j', (body) => {
  expect(copyable(message(body))).toBe(false);
  expect(forwardable({ conversation_id: plain }, message(body))).toBe(true);
  expect(forwardable({ conversation_id: encrypted }, message(body))).toBe(false);
});

test.each([{ image: { once: true } }, { live: {} }, { call: {} }])('nobody forwards %j', (content) => {
  expect(copyable(message({ content }))).toBe(false);
  expect(forwardable({ conversation_id: plain }, message({ content }))).toBe(false);
});
