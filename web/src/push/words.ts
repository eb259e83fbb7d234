// The words of notifications. They are loaded with their screens, in the language of the page.

import { wordsFrom } from '../text/load.ts';
import './push.css';
import type { Words } from './text/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./text/${next}.ts`));
