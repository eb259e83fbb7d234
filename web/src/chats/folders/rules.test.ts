import { expect, test } from 'vitest';
import type { FolderRules } from '@kith/sdk/types';
import type { Dialog } from '../../store/dialog.ts';
import { matches } from './rules.ts';

const dialogs: Dialog[] = [
  { conversation_id: 1, peer: 'contact' },
  { conversation_id: 2, peer: 'stranger' },
  { conversation_id: 3, peer: 'assistant~ask' },
  { conversation_id: 4, info: { type: 'SAVED' } },
  { conversation_id: 5, info: { type: 'CHANNEL' } },
  { conversation_id: 6, info: { type: 'GROUP' }, settings: { muted_until: Infinity }, state: { unread: 1 } },
  { conversation_id: 7, info: { type: 'GROUP' }, settings: { archived: true, unread_mark: true } },
  { conversation_id: 8, info: { type: 'GROUP' } },
  { conversation_id: 9, info: { type: 'GROUP' }, settings: { hidden: true } },
  { conversation_id: 10, peer: 'requester', side: 'ASKED' },
];
const select = (rules: FolderRules) =>
  dialogs.filter((d) => matches(rules, d, (user) => user === 'contact')).map((d) => d.conversation_id);

test('a folder selects chats by type', () => {
  expect(select({})).toEqual([]);
  expect(select({ chat_types: ['CONTACTS'] })).toEqual([1, 4]);
  expect(select({ chat_types: ['NON_CONTACTS'] })).toEqual([2]);
  expect(select({ chat_types: ['ASSISTANTS', 'CHANNELS'] })).toEqual([3, 5]);
});

test('exclusions apply to chat types', () => {
  expect(select({ chat_types: ['GROUPS'], exclude_muted: true })).toEqual([7, 8]);
  expect(select({ chat_types: ['GROUPS'], exclude_archived: true })).toEqual([6, 8]);
  expect(select({ chat_types: ['GROUPS'], exclude_read: true })).toEqual([6, 7]);
  expect(select({ chat_types: ['GROUPS'], excluded_ids: [6, 8] })).toEqual([7]);
});

test('an included chat is always shown, unless it is hidden or a message request', () => {
  expect(select({ included_ids: [8, 9, 10], exclude_read: true })).toEqual([8]);
});
