import { expect, test } from 'vitest';
import { applyChange, countReactions, type Row } from './history.ts';

const message = (): Row => ({ seq: 1, at: 1, by: 'ann', content: { text: { text: 'first' } } });
const change = (seq: number, by: string, payload: object): Row => ({
  seq,
  at: seq,
  by,
  payload: JSON.stringify({ id: `${seq}`, target: 'm', ...payload }),
});
const edit = (seq: number, by: string, text: string) => change(seq, by, { type: 'edit', content: { text: { text } } });
const reaction = (seq: number, by: string, ...emojis: string[]) => change(seq, by, { type: 'reaction', emojis });

test('only the author can edit, and the latest edit wins in any order', () => {
  const row = message();
  for (const next of [edit(3, 'ann', 'third'), edit(2, 'ann', 'second'), edit(4, 'eve', 'forged')])
    applyChange(row, next);
  expect(row.content).toEqual({ text: { text: 'third' } });
});

test('an edit cannot refer to the file of another message', () => {
  const content = { image: { media: { ref: `kith-encrypted-${'0'.repeat(32)}` } } };
  expect(applyChange(message(), change(2, 'ann', { type: 'edit', content }))).toBeUndefined();
});

test('each user has one set of reactions, and the latest wins in any order', () => {
  const row = message();
  for (const next of [reaction(4, 'bob'), reaction(2, 'bob', '👍'), reaction(3, 'ann', '🔥', '🔥')])
    applyChange(row, next);
  expect(countReactions(row)).toEqual([{ emoji: '🔥', count: 1, user_ids: ['ann'] }]);
});
