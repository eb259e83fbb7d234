// Loads the private place strings. They are split from the Nearby strings to keep that bundle small,
// because group details and location messages also load it.

import { loadStrings } from '../../i18n/load.ts';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
