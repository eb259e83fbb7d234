// Strings for link previews and contact cards, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import type { Strings } from './i18n/en.ts';

export const strings = stringsOf<Strings>('messaging/cards');
