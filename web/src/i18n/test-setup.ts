// Loads the English strings for unit tests.

import { beforeAll } from 'vitest';
import { loadStrings } from './strings.ts';

beforeAll(() => loadStrings('en'));
