// Strings for groups and their moderation, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import './groups.css';
import './moderation.css';
import type { Strings } from './i18n/en.ts';

export const strings = stringsOf<Strings>('chats/groups');
