// Runs the documentation's code examples against the built server. Start it with `make docs`.

import { after, before, describe, it } from 'node:test';
import { shared } from '../../web/test/fixture.mjs';
import { tests } from './fixture.mjs';
import './examples.test.mjs';
import './guides.test.mjs';
import './programs.test.mjs';
import './pages.test.mjs';

describe('the documentation', { concurrency: 2 }, () => {
  before(() => shared.start({ preferShell: true }));
  after(() => shared.stop());
  for (const { name, run } of tests) it(name, { timeout: 300_000 }, run);
});
