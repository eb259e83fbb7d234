// Strings for search, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import './search.css';
import type { Strings } from './i18n/en.ts';

export const strings = stringsOf<Strings>('messaging/search');
