// Strings for notification settings, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import './push.css';
import type { Strings } from './i18n/en.ts';

export const strings = stringsOf<Strings>('messaging/push');
