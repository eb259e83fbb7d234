// A story is a test with people in browsers. run.mjs runs all of them, with one browser and
// one server.

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { World } from './fixture.mjs';

export const stories = [];

/** story adds a test. If it fails, it says what each person had on their screen. */
export function story(name, body) {
  stories.push({
    name,
    run: async (t) => {
      const world = new World();
      try {
        await body(world, t);
      } catch (error) {
        for (const p of world.people.filter((p) => p.page && !p.page.isClosed())) {
          const picture = join(tmpdir(), `kith-web-${p.id}.png`);
          await p.page.screenshot({ path: picture }).catch(() => {}); // The words below are left.
          t.diagnostic(
            `${p.name} sees (${picture}):\n${await p.page.locator('body').ariaSnapshot().catch(String)}\n${p.errors.join('\n')}`,
          );
        }
        await world.end().catch(() => {}); // The first error is the one to show.
        throw error;
      }
      await world.end();
    },
  });
}
