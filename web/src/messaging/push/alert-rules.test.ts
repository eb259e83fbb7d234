import type { Dialog } from '@kith/sdk/dialog';
import type { PushSettings } from '@kith/sdk/types';
import { expect, test } from 'vitest';
import { previewLevel, shouldAlert } from './alert-rules.ts';

const now = Date.parse('2027-01-02T22:30:00Z');
const last = { type: 'MessageSent', seq: 5, at: now, by: 'bob', body: { content: { text: { text: 'hi' } } } } as const;
const group: Dialog = { conversation_id: 1, info: { type: 'GROUP' }, state: { last, unread: 1 } };
const muted = { settings: { muted_until: now + 1 } };

test.each<[name: string, dialog: Partial<Dialog>, settings: PushSettings, message: boolean, mention: boolean]>([
  ['an unread chat', {}, {}, true, true],
  ['a read chat', { state: { last, unread: 0 } }, {}, false, false],
  ['a deleted message', { state: { last: { ...last, body: { revoked: true } }, unread: 1 } }, {}, false, false],
  ['a message request', { side: 'ASKED' }, {}, true, true],
  ['a hidden chat', { settings: { hidden: true } }, {}, false, false],
  ['an archived chat', { settings: { archived: true } }, {}, true, true],
  ['a muted chat', muted, {}, false, true],
  ['a muted chat with muted mentions', muted, { mute_mentions: true }, false, false],
  ['a muted type', {}, { muted_types: ['GROUP'] }, false, true],
  ['a large group', { info: { type: 'GROUP', large: true } }, {}, false, true],
  ['do not disturb', {}, { off: true }, false, false],
  ['quiet hours across midnight', {}, { quiet_from: 22 * 60, quiet_until: 7 * 60 }, false, false],
  [
    'quiet hours that have ended',
    {},
    { quiet_from: 22 * 60, quiet_until: 7 * 60, time_zone: 'Asia/Tokyo' },
    true,
    true,
  ],
  ['quiet hours after midnight', {}, { quiet_from: 0, quiet_until: 60, time_zone: 'Europe/Athens' }, false, false],
])('shouldAlert: %s', (_, dialog, settings, message, mention) => {
  expect(shouldAlert({ ...group, ...dialog }, false, settings, now)).toBe(message);
  expect(shouldAlert({ ...group, ...dialog }, true, settings, now)).toBe(mention);
});

test('previewLevel hides secret and discreet chats', () => {
  expect(previewLevel(group, { preview: 'SENDER' })).toBe('SENDER');
  expect(previewLevel({ ...group, side: 'ASKED' }, {})).toBe('SENDER');
  expect(previewLevel({ ...group, conversation_id: -1 }, {})).toBe('NOTHING');
  expect(previewLevel({ ...group, info: { discreet: true } }, {})).toBe('NOTHING');
});
