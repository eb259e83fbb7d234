// The developer portal, at /developers.

import { inPortal } from '../../api/session.ts';
import { standalonePages } from '../../slots/shell.ts';

standalonePages.add(() => inPortal && import('./entry.ts').then((m) => m.startPortal()));
