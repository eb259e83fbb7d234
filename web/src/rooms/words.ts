// The words of rooms. They are loaded with their screens, in the language of the page.

import { wordsFrom } from '../text/load.ts';
import type { Words } from './text/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./text/${next}.ts`));
