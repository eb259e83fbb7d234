import { expect, test, vi } from 'vitest';
import { Slot } from './slot.ts';

test('a slot without fills has no results', () => {
  const slot = new Slot<[], string>();
  expect([slot.isFilled, slot.first(), slot.all(), slot.render()]).toEqual([false, undefined, [], []]);
});

test('results keep the order of the fills, and a count of zero renders nothing', () => {
  const slot = new Slot<[count: number], string>();
  slot.add((count) => count && `${count} unread`);
  slot.add(() => 'always');
  expect(slot.all(2)).toEqual(['2 unread', 'always']);
  expect(slot.all(0)).toEqual(['always']);
  expect(slot.render(0)).toEqual([undefined, 'always']);
});

test('first calls no fill after the one that applies', () => {
  const slot = new Slot<[], string>();
  const last = vi.fn(() => 'last');
  slot.add(() => false);
  slot.add(() => 'second');
  slot.add(last);
  expect(slot.first()).toBe('second');
  expect(last).not.toHaveBeenCalled();
});
