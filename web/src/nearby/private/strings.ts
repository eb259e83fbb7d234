// The words of private places. They are apart from those of Nearby, which the details of a group and locations load, too.

import { wordsFrom } from '../../i18n/load.ts';
import type { Words } from './i18n/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./i18n/${next}.ts`));
