// The developer portal, at /developers.

import { inPortal } from '../../api/session.ts';
import { withStrings } from '../../i18n/strings.ts';
import { standalonePages } from '../../slots/shell.ts';

standalonePages.add(() => inPortal && withStrings(import('./entry.ts')).then((m) => m.startPortal()));
