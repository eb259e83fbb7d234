// Strings for inline bots, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import './inline.css';
import type { Strings } from './i18n/en.ts';

export const strings = stringsOf<Strings>('automation/inline');
