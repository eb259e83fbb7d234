// The words of meetups. They are loaded with these screens, in the language of the page.

import { wordsFrom } from '../text/load.ts';
import type { Words } from './text/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./text/${next}.ts`));
