// Runs all stories. `make browsers` does, too, and ONLY=quote runs some.

import { after, before, describe, it } from 'node:test';
import { stories } from './story.mjs';
import { shared } from './world.mjs';
import './town.test.mjs'; // First, because it waits longest.
import './cluster.test.mjs';
import './tribes.test.mjs';
import './reports.test.mjs';
import './albums.test.mjs';
import './meetups.test.mjs';
import './feed.test.mjs';
import './assistant.test.mjs';
import './talk.test.mjs';
import './drafts.test.mjs';
import './groups.test.mjs';
import './roles.test.mjs';
import './history.test.mjs';
import './search.test.mjs';
import './catchup.test.mjs';
import './push.test.mjs';
import './rooms.test.mjs';
import './text.test.mjs';
import './access.test.mjs';
import './budget.test.mjs';
import './more.test.mjs';
import './profiles.test.mjs';
import './people.test.mjs';
import './live.test.mjs';
import './modes.test.mjs';
import './translate.test.mjs';
import './pages.test.mjs';
import './nearby.test.mjs';
import './files.test.mjs';
import './accounts.test.mjs';
import './console.test.mjs';

/** Three people wait most of the time, so two cores are enough for as many stories. */
const concurrency = 3;

describe('the web client', { concurrency }, () => {
  before(() => shared.start());
  after(() => shared.stop());
  for (const { claim, run } of stories) it(claim, { timeout: 240_000 }, run);
});
