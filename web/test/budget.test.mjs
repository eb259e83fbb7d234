// Limits the requests and bytes of a visit. `make bench` measures load times.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { passTime, pauseClock } from './fake-clock.mjs';
import { shared } from './fixture.mjs';
import { RecordingProxy } from './recording-proxy.mjs';
import { Server } from './server.mjs';

const KB = 1000;

/** assertCost checks and forgets the requests that a proxy has recorded. It returns their paths. */
function assertCost(t, what, proxy, { requests, kilobytes }) {
  const recorded = proxy.requests.splice(0);
  const paths = recorded.map((request) => request.path);
  const bytes = recorded.reduce((sum, request) => sum + request.bytes, 0);
  const cost = `${what}: ${paths.length} requests, ${Math.round(bytes / KB)} KB`;
  t.diagnostic(cost);
  assert.ok(bytes > 0 && paths.length <= requests && bytes <= kilobytes * KB, `${cost}: ${paths}`);
  return paths;
}

for (const [locale, language] of Object.entries({ en: 'English', ru: 'Russian', zh: 'Chinese' })) {
  browserTest(
    `the first visit loads little, and caches one language after sign-in: in ${language}`,
    async (fixture, t) => {
      fixture.server = await Server.init('standard', '--sign-up=open');
      const proxy = await RecordingProxy.open(fixture.server.port);
      const context = await shared.context({ serviceWorkers: 'allow', locale, fakeClock: true });
      try {
        const page = await context.newPage();
        await page.goto(proxy.url);
        await page.getByRole('textbox').waitFor();
        await open(page, '');
        await page.evaluate(
          async () => (await navigator.serviceWorker.getRegistration()) && navigator.serviceWorker.ready,
        );
        assertCost(t, 'before sign-in', proxy, { requests: 60, kilobytes: 400 });

        await page.getByRole('button').nth(-2).click(); // Sign up with a username.
        await page.locator('[autocomplete=new-password]').fill('correct horse battery');
        await page.locator('[autocomplete=username]').fill('ann_lee');
        await page.keyboard.press('Enter');
        await page.waitForFunction(() => navigator.serviceWorker.controller);
        const wasm = proxy.requests.filter(({ path }) => path.endsWith('.wasm')); // Encryption needs it at once.
        proxy.requests = proxy.requests.filter((request) => !wasm.includes(request));
        const sizes = proxy.requests.toSorted((a, b) => a.bytes - b.bytes).map(({ path, bytes }) => [path, bytes]);
        const cached = new Map(sizes).values().reduce((sum, bytes) => sum + bytes); // A race can fetch a file twice.
        assert.ok(cached <= (locale === 'en' ? 500 : 545) * KB, `the files have ${cached} bytes`);
        const paths = assertCost(t, 'after sign-in', proxy, { requests: 60, kilobytes: 750 });
        const languages = paths.flatMap((path) => /^\/assets\/(?:\w+\/)?(en|ru|zh)[-.]/.exec(path)?.[1] ?? []);
        assert.deepEqual(new Set(languages), new Set([locale]));

        // On a busy machine, the server's shutdown would time out while it is still compressing that file.
        const headers = { 'Accept-Encoding': 'br' };
        for (const { path } of wasm) await (await fetch(proxy.url + path, { headers })).arrayBuffer();
      } finally {
        await context.close();
        proxy.close();
      }
    },
  );
}

browserTest('a signed-in user sees their chats after 200 KB, and nothing moves meanwhile', async (fixture, t) => {
  const [ann, bob] = [await fixture.apiUser('Ann'), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await bob.says(talk, 'hello');
  const proxy = await RecordingProxy.open(shared.server.port);
  const context = await shared.context();
  try {
    await context.addInitScript(() => {
      globalThis.moved = [];
      new PerformanceObserver((list) => {
        for (const e of list.getEntries())
          globalThis.moved.push(...e.sources.map((s) => `${e.value}: ${s.node?.textContent?.slice(0, 60)}`));
      }).observe({ type: 'layout-shift', buffered: true });
    });
    const page = await context.newPage();
    await page.goto(`${proxy.url}/#token=${ann.token}`);
    await page.getByText('hello').waitFor();
    await page.waitForLoadState('networkidle');
    assertCost(t, 'the chat list', proxy, { requests: 20, kilobytes: 200 });
    assert.deepEqual(await page.evaluate(() => globalThis.moved), []);
  } finally {
    await context.close();
    proxy.close();
  }
});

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
    await passTime(page, 500);
  } while (loading.length);
  page.off('request', note);
}

browserTest('what others do cannot use up the requests of a person', async (fixture) => {
  const [ann, eve] = [await fixture.person('Ann', { fakeClock: true }), await fixture.apiUser('Eve')];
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
  await ann.page.reload();
  await ann.page.getByText('a post', { exact: true }).waitFor();
  await pauseClock(ann.page);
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
  const news = ann.page.getByText(/new post|^for all$/).first();
  for (let seconds = 0; seconds < 20 && !(await news.isVisible()); seconds++) await passTime(ann.page, 1000);
  await news.waitFor();
  assert.ok(asked > 0 && asked < 200, `her page has made ${asked} requests for 600 events`);
});
