// The strings for the assistant screens, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import type { Strings } from './i18n/en.ts';
import './assistant.css';

export const strings = stringsOf<Strings>('automation/assistant');
