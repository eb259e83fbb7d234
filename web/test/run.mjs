// Runs the browser tests: all of them, or those of TIER=smoke or TIER=rest. See README.md.

import { after, before, describe, it } from 'node:test';
import { browserTests } from './browser-test.mjs';
import { selectShard, selectTier } from './tiers.mjs';
import { shared } from './fixture.mjs';
// The slowest files come first, so that no long test runs alone at the end.
import './first-day.test.mjs';
import '../app/test/app.test.mjs';
import '../app/test/contacts.test.mjs';
import '../app/test/encounters.test.mjs';
import '../app/test/location.test.mjs';
import '../app/test/payments.test.mjs';
import '../app/test/system.test.mjs';
import './history-move.test.mjs';
import './imports.test.mjs';
import './deletion.test.mjs';
import './demo.test.mjs';
import './cluster.test.mjs';
import './calls.test.mjs';
import './history.test.mjs';
import './reading.test.mjs';
import './budget.test.mjs';
import './accounts.test.mjs';
import './service-messages.test.mjs';
import './first-use.test.mjs';
import './portal.test.mjs';
import './premium.test.mjs';
import './ads.test.mjs';
import './console.test.mjs';
import './files.test.mjs';
import './encryption.test.mjs';
import './restore-commands.test.mjs';
import './restore.test.mjs';
import './single-sign-on.test.mjs';
import './encryption-storage.test.mjs';
import './sdk-encryption.test.mjs';
import './encryption-leaks.test.mjs';
import './encryption-limits.test.mjs';
import './encryption-screens.test.mjs';
import './calls-verification.test.mjs';
import './claims.test.mjs';
import './location.test.mjs';
import './map.test.mjs';
import './tribes.test.mjs';
import './form-drafts.test.mjs';
import './embedded.test.mjs';
import './reports.test.mjs';
import './albums.test.mjs';
import './approval.test.mjs';
import './meetups.test.mjs';
import './feed.test.mjs';
import './assistant.test.mjs';
import './agents.test.mjs';
import './streams.test.mjs';
import './messaging.test.mjs';
import './formatting.test.mjs';
import './update.test.mjs';
import './drafts.test.mjs';
import './threads.test.mjs';
import './data.test.mjs';
import './bots.test.mjs';
import './call-screens.test.mjs';
import './cards.test.mjs';
import './chats.test.mjs';
import './folders.test.mjs';
import './navigation.test.mjs';
import './groups.test.mjs';
import './public.test.mjs';
import './roles.test.mjs';
import './audit.test.mjs';
import './sanctions.test.mjs';
import './search.test.mjs';
import './catchup.test.mjs';
import './push.test.mjs';
import './rights.test.mjs';
import './rooms.test.mjs';
import './bots-media.test.mjs';
import './stickers.test.mjs';
import './inline.test.mjs';
import './text.test.mjs';
import './accessibility.test.mjs';
import './message-actions.test.mjs';
import './profiles.test.mjs';
import './payments.test.mjs';
import './people.test.mjs';
import './modes.test.mjs';
import './translate.test.mjs';
import './pages.test.mjs';
import './nearby.test.mjs';

/** Many tests wait for timers, so it takes five at once to keep two cores busy. */
const concurrency = Number(process.env.CONCURRENCY || 5);
const tests = selectShard(selectTier(browserTests, process.env.TIER), process.env.SHARD);

/**
 * On a busy machine, real-time media stalls and starves the other tests, and a slow election disconnects clients.
 * Firefox and WebKit start a whole browser for each user.
 */
const needsIdleMachine = (test) => /^(app: )?(calls?|gateways)\b| in (Firefox|WebKit)\b/.test(test.name);

function register(selected) {
  for (const { name, run } of tests.filter(selected)) it(name, { timeout: 360_000 }, run);
}

describe('the web client', { concurrency: 1 }, () => {
  before(() => shared.start({ preferShell: true }));
  after(() => shared.stop());
  describe('in parallel', { concurrency }, () => register((test) => !needsIdleMachine(test)));
  describe('serially', { concurrency: 1 }, () => register(needsIdleMachine));
});
