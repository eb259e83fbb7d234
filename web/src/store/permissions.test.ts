import type { OutboxItem } from '@kith/sdk';
import type { Content, RightKind } from '@kith/sdk/types';
import { expect, test } from 'vitest';
import type { Dialog } from './dialog.ts';
import { canResend, may, maySend } from './permissions.ts';

const group = (rights?: RightKind[]): Dialog => ({
  conversation_id: 1,
  info: { type: 'GROUP', role: 'MEMBER', custom_rights: rights && { rights } },
});
const media = { ref: 'kith-1' };
const text: Content = { text: { text: 'hello' } };
const photo: Content = { image: { media } };
const video: Content = { video: { media, poster: { media } } };

test('a member may react unless the right is withheld', () => {
  expect(may(group(), 'react')).toBe(true);
  expect(may(group(['SEND']), 'react')).toBe(false);
});

test.each<[Content, RightKind[]]>([
  [text, ['SEND']],
  [photo, ['SEND', 'SEND_IMAGES']],
  [{ sticker: { media } }, ['SEND', 'SEND_IMAGES']],
  [video, ['SEND', 'SEND_VIDEOS']],
  [{ album: { items: [photo, video] } }, ['SEND', 'SEND_IMAGES', 'SEND_VIDEOS']],
  [{ voice: { media } }, ['SEND', 'SEND_VOICE']],
  [{ file: { media } }, ['SEND', 'SEND_FILES']],
])('%j needs exactly %j', (content, rights) => {
  expect(maySend(group(rights), content)).toBe(true);
  for (const missing of rights) expect(maySend(group(rights.filter((r) => r !== missing)), content)).toBe(false);
});

const failed = (code: string, content: Content) =>
  ({ error: { code }, request: { content }, parts: content.image && [{}] }) as unknown as OutboxItem<'Messages.Send'>;

test('a failed message can be resent only if that can work', () => {
  expect(canResend(failed('denied', photo), group(['SEND']))).toBe(false);
  expect(canResend(failed('denied', photo), group())).toBe(true); // The right is back.
  expect(canResend(failed('invalid', photo), group())).toBe(false);
  expect(canResend(failed('invalid', text), group())).toBe(true); // It may have been scheduled for a past time.
  expect(canResend(failed('not_found', text))).toBe(false);
});

test('a message that was refused for its link can be resent only once links are allowed', () => {
  const item = failed('denied', { text: { text: 'see example.com' } });
  item.error!.params = { right: 'SEND_LINKS' };
  expect(canResend(item, group(['SEND']))).toBe(false);
  expect(canResend(item, group(['SEND', 'SEND_LINKS']))).toBe(true);
  expect(canResend(item)).toBe(false); // A comment has no dialog.
});

test('a message whose file is lost cannot be resent', () => {
  expect(canResend(failed('storage', photo), group())).toBe(false);
});
