// The words of private places. They are apart from those of Nearby, which the details of a group and locations load, too.

import { wordsFrom } from '../../text/load.ts';
import type { Words } from './text/en.ts';

export const say = await wordsFrom<Words>((next) => import(`./text/${next}.ts`));
