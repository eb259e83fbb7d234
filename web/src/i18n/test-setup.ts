// Loads the English strings for unit tests, and fixes the browser's locale.

import { beforeAll, vi } from 'vitest';
import { loadAllStrings, loadStrings } from './strings.ts';

if (!globalThis.navigator) vi.stubGlobal('navigator', {});
Object.defineProperty(navigator, 'language', { value: 'en-GB', configurable: true });

beforeAll(() => Promise.all([loadAllStrings(), loadStrings('en')]));
