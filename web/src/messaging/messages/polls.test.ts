import { describe, expect, it } from 'vitest';
import type { PollItem } from '@kith/sdk/types';
import { toggleOption, isOver, optionsIn, applyVote } from './polls.ts';

const poll: PollItem = { seq: 4, options: ['Mon', 'Tue', 'Wed'], mine: [1], result: { votes: [2, 0, 1], voters: 3 } };

describe('voted', () => {
  it('moves a vote', () =>
    expect(applyVote(poll, [3])).toMatchObject({ mine: [3], result: { votes: [1, 0, 2], voters: 3 } }));
  it('takes a vote back', () =>
    expect(applyVote(poll, [])).toMatchObject({ mine: [], result: { votes: [1, 0, 1], voters: 2 } }));
  it('counts who votes first once, for several options', () =>
    expect(applyVote({ ...poll, mine: undefined }, [1, 2])).toMatchObject({
      mine: [1, 2],
      result: { votes: [3, 1, 1], voters: 4 },
    }));
  it('knows no result that the server does not tell', () =>
    expect(applyVote({ ...poll, result: undefined }, [2]).result).toBeUndefined());
});

describe('chosen', () => {
  it('replaces the one that was chosen', () => expect(toggleOption(poll, 2)).toEqual([2]));
  it('takes back what is clicked again', () => expect(toggleOption(poll, 1)).toEqual([]));
  it('adds where several are allowed, in their order', () =>
    expect(toggleOption({ ...poll, multiple: true, mine: [3] }, 1)).toEqual([1, 3]));
});

it('a poll is over when it was closed, or when its time has come', () => {
  expect(isOver(poll)).toBe(false);
  expect(isOver({ ...poll, result: { closed: true } })).toBe(true);
  expect(isOver({ ...poll, closes_at: 1000 }, 999)).toBe(false);
  expect(isOver({ ...poll, closes_at: 1000 }, 1000)).toBe(true);
});

it('the options are in the text', () => {
  const text = 'When?\nReally\n1. On Monday\n2. 3. May\n10. Never';
  expect(optionsIn({ content: { text: { text, entities: [{ type: 'poll', length: 12 }] } } })).toEqual([
    'On Monday',
    '3. May',
    'Never',
  ]);
});
