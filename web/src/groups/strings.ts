// Lazy-loaded strings for roles, join requests, invite links and the admin log, in the current language.

import { loadStrings } from '../i18n/load.ts';
import './moderation.css';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
