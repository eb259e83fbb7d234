// The words of search. They are loaded with its screens, in the language of the page.

import { wordsFrom } from '../i18n/load.ts';
import './search.css';
import type { Words } from './i18n/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./i18n/${next}.ts`));
