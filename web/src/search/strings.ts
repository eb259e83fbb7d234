// The strings of search. They are loaded with its screens, in the language of the page.

import { loadStrings } from '../i18n/load.ts';
import './search.css';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
