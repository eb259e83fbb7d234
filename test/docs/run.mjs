// Runs the code of the documentation against the built server. `make docs` does, too.

import { after, before, describe, it } from 'node:test';
import { shared } from '../../web/test/fixture.mjs';
import { tests } from './fixture.mjs';
import './guides.test.mjs';
import './programs.test.mjs';
import './pages.test.mjs';

describe('the documentation', { concurrency: 2 }, () => {
  before(() => shared.start({ preferShell: true }));
  after(() => shared.stop());
  for (const { name, run } of tests) it(name, { timeout: 300_000 }, run);
});
