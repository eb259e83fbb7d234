// The strings of private places. They are apart from those of Nearby, which the details of a group and locations load, too.

import { loadStrings } from '../../i18n/load.ts';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
