// Strings for the encryption screens, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import type { Strings } from './i18n/en.ts';
import './encryption.css';

export const strings = stringsOf<Strings>('e2ee/encryption');
