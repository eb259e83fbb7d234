// Lazy-loaded strings for inline bots, in the current language.

import { loadStrings } from '../i18n/load.ts';
import './inline.css';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
