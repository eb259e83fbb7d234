import { expect, test } from 'vitest';
import { mergeActivity } from './activity-runs.ts';

test('merges only consecutive changes of the same kind and by the same member', () => {
  const lines = mergeActivity([
    { kind: 'JOINED', by: 'bob' },
    { kind: 'JOINED' }, // An erased user.
    { kind: 'LEFT', by: 'bob' },
    { kind: 'JOINED', by: 'bob' },
    { kind: 'MEMBERS_ADDED', by: 'ann', user_ids: ['cat'], others: 2 },
    { kind: 'MEMBERS_ADDED', by: 'ann', user_ids: ['dan'], others: 1 },
    { kind: 'MEMBERS_ADDED', by: 'bob', user_ids: ['eve'] },
    { kind: 'RENAMED', by: 'ann', name: 'One' },
    { kind: 'RENAMED', by: 'ann', name: 'Two' },
  ]);
  expect(lines.map((l) => `${l.kind} ${l.name ?? l.users} +${l.others ?? 0}`)).toEqual([
    'JOINED bob, +0',
    'LEFT bob +0',
    'JOINED bob +0',
    'MEMBERS_ADDED cat,dan +3',
    'MEMBERS_ADDED eve +0',
    'RENAMED One +0',
    'RENAMED Two +0',
  ]);
});

test('adding a bot that reads all messages keeps its own line', () => {
  const lines = mergeActivity([
    { kind: 'MEMBERS_ADDED', by: 'ann', user_ids: ['cat'] },
    { kind: 'MEMBERS_ADDED', by: 'ann', user_ids: ['bot~shop_bot'], reading_bot_ids: ['bot~shop_bot'] },
  ]);
  expect(lines.map((l) => l.reading_bot_ids)).toEqual([undefined, ['bot~shop_bot']]);
});
