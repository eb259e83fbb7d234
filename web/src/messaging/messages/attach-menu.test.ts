import type { RightKind } from '@kith/sdk/types';
import { expect, test, vi } from 'vitest';
import { openMenu } from '../../ui/menu.tsx';
import { attachMenu } from './attach-menu.ts';

vi.mock('../../ui/menu.tsx', () => ({ openMenu: vi.fn() }));
vi.mock('../../ui/sheet.tsx', () => ({}));
vi.mock('../../ui/keyboard.ts', () => ({}));
vi.mock('../../components/form-drafts.ts', () => ({}));

test.each<[RightKind[], string]>([
  [['SEND_IMAGES', 'SEND_VIDEOS'], 'Photo or video'],
  [['SEND_IMAGES'], 'Photo'],
  [['SEND_VIDEOS'], 'Video'],
  [[], 'Contact'],
])('with %j, the menu starts with %j', (rights, want) => {
  attachMenu({ x: 0, y: 0, over: 0 }, { conversation_id: 1, info: { type: 'GROUP', custom_rights: { rights } } });
  expect(vi.mocked(openMenu).mock.lastCall![2].find(Boolean)).toMatchObject({ name: want });
});
