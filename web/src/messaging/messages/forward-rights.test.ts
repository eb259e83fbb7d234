import type { Content, RightKind } from '@kith/sdk/types';
import { expect, test } from 'vitest';
import type { Dialog } from '../../store/dialog.ts';
import { acceptsForward } from './forward-rights.ts';

const group = (...rights: RightKind[]): Dialog => ({
  conversation_id: 1,
  info: { type: 'GROUP', custom_rights: { rights: ['SEND', 'SEND_IMAGES', ...rights] } },
});

test.each<Content>([
  { text: { text: 'see example.com' } },
  { text: { text: 'see this', entities: [{ type: 'link', length: 3, value: 'https://example.com' }] } },
  { image: { caption: 'from www.example.org' } },
  { link: { url: 'https://example.com' } },
  { shared_post: { conversation_id: 2, seq: 3 } },
  { location: { name: 'cafe.io' } },
])('%j goes only to a chat that allows links', (content) => {
  expect(acceptsForward(group(), content)).toBe(false);
  expect(acceptsForward(group('SEND_LINKS'), content)).toBe(true);
});

test('content without a link needs only its own rights', () => {
  expect(acceptsForward(group(), { text: { text: 'see main.go' } })).toBe(true);
  expect(acceptsForward(group(), { file: {} })).toBe(false);
});
