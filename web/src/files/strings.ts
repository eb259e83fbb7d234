// The strings of the screens with files. They are loaded with these screens, in the language of the page.

import { loadStrings } from '../i18n/load.ts';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
