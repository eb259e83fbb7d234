// Lazily loads the few call strings that every chat needs.

import { stringsOf } from '../../../i18n/strings.ts';
import type { Strings } from './i18n/en.ts';

export const chatStrings = stringsOf<Strings>('messaging/calls/ui');
