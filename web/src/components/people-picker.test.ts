import { expect, test, vi } from 'vitest';
import { withinLimits } from './people-picker.tsx';

vi.mock('../ui/sheet.tsx', () => ({}));
vi.mock('../ui/keyboard.ts', () => ({}));
vi.mock('./form-drafts.ts', () => ({}));

const draft = ['bob', 'cat', 'bot~help~1'];

test.each([
  [{}, draft],
  [{ among: ['cat', 'dan'] }, ['cat']],
  [{ without: ['bob'] }, ['cat', 'bot~help~1']],
  [{ humansOnly: true, max: 1 }, ['cat']],
])('a restored selection obeys %j', (limits, want) => {
  expect(withinLimits(draft, limits)).toEqual(want);
});
