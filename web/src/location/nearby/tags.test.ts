import { expect, test } from 'vitest';
import { parseTags } from './tags.ts';

test.each([
  ['#chess #tea; go', ['chess', 'tea', 'go']],
  ['Night walks,, C#, #F# ', ['night walks', 'c#', 'f#']],
  ['围棋；茶，爬山、猫\u3000＃电影', ['围棋', '茶', '爬山', '猫', '电影']],
  [' # ; ', []],
])('%s', (typed, tags) => expect(parseTags(typed)).toEqual(tags));
