// Crash and usage reports.

import { firstRenders } from '../../slots/shell.ts';
import { startDiagnostics } from './entry.ts';

firstRenders.add(startDiagnostics);
