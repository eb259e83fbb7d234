// Lazily loads the strings for the assistant screens in the current language.

import { loadStrings } from '../i18n/load.ts';
import type { Strings } from './i18n/en.ts';
import './assistant.css';

export const strings = await loadStrings<Strings>((next) => import(`./i18n/${next}.ts`));
