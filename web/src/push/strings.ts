// The strings of notifications. They are loaded with their screens, in the language of the page.

import { loadStrings } from '../i18n/load.ts';
import './push.css';
import type { Strings } from './i18n/en.ts';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
