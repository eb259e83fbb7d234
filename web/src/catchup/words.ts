// The words of catching up. They are loaded with its screens, in the language of the page.

import { wordsFrom } from '../text/load.ts';
import './catchup.css';
import type { Words } from './text/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./text/${next}.ts`));
