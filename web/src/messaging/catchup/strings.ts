// The strings for the catch-up and reminder screens, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import './catchup.css';
import type { Strings } from './i18n/en.ts';

export const strings = stringsOf<Strings>('messaging/catchup');
