// Lazy-loaded strings for groups and their moderation, in the current language.

import { loadStrings } from '../i18n/load.ts';
import './groups.css';
import './moderation.css';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
