// The words of the feed, of discovery and of recommendations. They are loaded with these screens, in the language of the page.

import { wordsFrom } from '../i18n/load.ts';
import type { Words } from './i18n/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./i18n/${next}.ts`));
