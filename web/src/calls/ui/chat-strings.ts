// Lazily loads the few call strings that every chat needs.

import { loadStrings } from '../../i18n/load.ts';
import type { Strings } from './i18n/en.ts';

export const chatStrings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
