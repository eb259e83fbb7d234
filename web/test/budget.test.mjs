// What a visit may cost. Times are no test: `make bench` measures them.

import assert from 'node:assert/strict';
import { get } from 'node:http';
import { browserTest } from './browser-test.mjs';

const KB = 1000;

for (const [locale, language] of Object.entries({ en: 'English', ru: 'Russian', zh: 'Chinese' })) {
  browserTest(
    `the first visit loads at most 120 KB until chats are readable, the feed 40 KB more, every other screen 25 KB, and nearby with its map 145 KB: in ${language}`,
    async (fixture) => {
      const ann = await fixture.person('Ann', {
        serviceWorkers: 'block',
        locale,
        permissions: ['geolocation'],
        geolocation: { latitude: 59.33, longitude: 18.07 },
      });
      const bob = await fixture.apiUser('Bob');
      const talk = await fixture.direct(ann, bob);
      await bob.says(talk, 'hello');
      const tribe = await fixture.tribe({ name: 'Paddlers' }, ann);
      const posted = await ann.says(tribe, 'a post');
      const meeting = await fixture.tribe({ name: 'Swimmers' }, ann);
      const [starts, ends] = [24, 26].map((hours) =>
        new Date(Date.now() + hours * 3_600_000).toISOString().slice(0, 16),
      );
      await ann.call('Meetups.Create', {
        request_id: 'swim',
        conversation_id: meeting,
        title: 'Swim',
        starts,
        ends,
        zone: 'UTC',
      });
      await ann.closesPage();
      // The closed page may have cached an empty chat list, which would also load the "Get started" screen.
      await ann.context.addInitScript((name) => location.host && indexedDB.deleteDatabase(name), `kith/demo/${ann.id}`);
      await ann.context.addInitScript(() => {
        globalThis.moved = [];
        new PerformanceObserver((list) => {
          for (const e of list.getEntries())
            globalThis.moved.push(...e.sources.map((s) => `${e.value}: ${s.node?.textContent?.slice(0, 60)}`));
        }).observe({ type: 'layout-shift', buffered: true });
      });
      await ann.opensApp();
      await ann.page.getByText('hello').waitFor();
      await ann.page.waitForLoadState('networkidle');
      const loaded = await files(ann.page);
      const size = await sizeOf(loaded);
      assert.ok(size > 20 * KB, 'it measures nothing');
      assert.ok(size <= 120 * KB, `the first load has ${size} bytes: ${[...loaded]}`);
      assert.deepEqual(
        await ann.page.evaluate(() => globalThis.moved),
        [],
        'something on the screen moved while it loaded',
      );

      const first = new Set(loaded);
      for (const place of [
        `c/${talk}`,
        `c/${talk}/details`,
        `c/${talk}/files`,
        'people',
        `people/${bob.id}`,
        't',
        `t/${tribe}`,
        `t/${tribe}/${posted}`,
        `t/${tribe}/members`,
        `t/${meeting}`,
        `t/${meeting}/events`,
        't/favourites',
        't/discover',
        't/recommended',
        'ask',
        'nearby',
        'settings',
        'settings/profile',
        'settings/notifications',
        'settings/privacy',
        'settings/security',
        'settings/devices',
        'settings/language',
        'settings/storage',
        'settings/keys',
        'settings/account',
        'settings/terms',
        'settings/help',
      ]) {
        await open(ann.page, place);
        const more = [...(await files(ann.page))].filter((file) => !loaded.has(file));
        const size = await sizeOf(more);
        assert.ok(size <= (place === 't' ? 40 : 25) * KB, `${place} loads ${size} bytes: ${more}`); // The feed brings the list of tribes, posts and events at once.
        for (const file of more) loaded.add(file);
      }

      // H3 and Leaflet are loaded only for somebody who is shown. They may open that screen before any other.
      await ann.call('Consents.Give', { purpose: 'nearby', version: 1 });
      await open(ann.page, 'nearby');
      await ann.page.reload();
      await ann.page.getByRole('main').getByRole('button').first().click();
      await ann.page.getByRole('img', { name: /\d/ }).waitFor(); // The map says how wide the area is.
      await open(ann.page, 'nearby');
      const more = [...(await files(ann.page))].filter((file) => !first.has(file) && !file.includes('#'));
      const shown = await sizeOf(more);
      assert.ok(shown > 100 * KB && shown <= 145 * KB, `nearby loads ${shown} bytes: ${more}`);
    },
  );
}

/** open shows a screen, and waits until it loads nothing more. Playwright's networkidle only does that once for a page. */
async function open(page, place) {
  const loading = [];
  const note = (request) => loading.push(request.response().then((r) => r?.finished()));
  page.on('request', note);
  await page.evaluate((to) => {
    location.hash = `#/${to}`;
  }, place);
  do {
    await Promise.all(loading.splice(0));
    await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve, 500))));
  } while (loading.length);
  page.off('request', note);
}

/** files are the addresses of everything that a page has loaded. */
const files = async (page) =>
  new Set(
    await page.evaluate(() =>
      [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')].map((f) => f.name),
    ),
  );

/** sizeOf is what some files have together over the network, by gzip: the most that any browser needs. */
async function sizeOf(addresses) {
  const sizes = await Promise.all(
    [...addresses].map(
      (address) =>
        new Promise((resolve, reject) => {
          get(address, { headers: { 'Accept-Encoding': 'gzip' } }, async (reply) => {
            let size = 0;
            for await (const part of reply) size += part.length;
            resolve(size);
          }).on('error', reject);
        }),
    ),
  );
  return sizes.reduce((a, b) => a + b, 0);
}

browserTest('what others do cannot use up the requests of a person', async (fixture) => {
  const [ann, eve] = [await fixture.person('Ann'), await fixture.apiUser('Eve')];
  const conversation_id = await fixture.tribe({ name: 'Paddlers', visibility: 'PUBLIC' }, ann);
  await eve.call('Groups.Join', { conversation_id });
  await ann.says(conversation_id, 'a post');
  let asked = 0;
  ann.page.on('websocket', (socket) =>
    socket.on('framesent', ({ payload }) => {
      asked += payload.split('"method"').length - 1;
    }),
  );
  await open(ann.page, `t/${conversation_id}`);
  const began = Date.now();
  await ann.page.reload();
  await ann.page.getByText('a post', { exact: true }).waitFor();
  await Promise.all(
    Array.from({ length: 10 }, async () => {
      for (let i = 0; i < 30; i++) {
        const { seq } = await eve.call('Messages.Send', {
          conversation_id,
          content: { text: { text: 'one' } },
          readers: { kind: 'ONLY_ME' },
        });
        await eve.call('Messages.Edit', { conversation_id, seq, content: { text: { text: 'two' } } });
      }
    }),
  );
  await eve.says(conversation_id, 'for all');
  await ann.page
    .getByText(/new post|^for all$/)
    .first()
    .waitFor();
  assert.ok(
    asked > 0 && asked < 100 + (Date.now() - began) / 200,
    `her page has made ${asked} requests in ${Date.now() - began} ms`,
  );
});
