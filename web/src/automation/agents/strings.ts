// The strings for the agent screens, in the current language.

import { stringsOf } from '../../i18n/strings.ts';
import type { Strings } from './i18n/en.ts';
import './agents.css';

export const strings = stringsOf<Strings>('automation/agents');
