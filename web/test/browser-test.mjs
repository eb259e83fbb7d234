// Registers browser tests. run.mjs runs them with a shared browser and server.

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fixture } from './fixture.mjs';

export const browserTests = [];

/** browserTest registers a test. On failure, it reports the contents of each user's screen. */
export function browserTest(name, body) {
  browserTests.push({
    name,
    run: async (t) => {
      const fixture = new Fixture();
      try {
        await body(fixture, t);
      } catch (error) {
        for (const p of fixture.people.filter((p) => p.page && !p.page.isClosed())) {
          const image = join(tmpdir(), `kith-web-${p.id}.png`);
          // Without a screenshot, the page's text is still reported.
          await p.page.screenshot({ path: image }).catch(() => {});
          t.diagnostic(
            `${p.name} sees (${image}):\n${await p.page.locator('body').ariaSnapshot().catch(String)}\n${p.errors.join('\n')}`,
          );
        }
        await fixture.end().catch(() => {}); // The first error is the one to show.
        throw error;
      }
      await fixture.end();
    },
  });
}
