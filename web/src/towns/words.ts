// The words for choosing a town. They are loaded with it, in the language of the page.

import { wordsFrom } from '../text/load.ts';
import type { Words } from './text/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./text/${next}.ts`));
