// Tests the service worker's cache when the server is updated to a new build of the client.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';
import { RecordingProxy } from './recording-proxy.mjs';

const oldBuild = '000000000000';

/** serveAsOldBuild makes a proxy serve the current build under another hash. It returns the real hash. */
async function serveAsOldBuild(proxy) {
  const get = (path) => fetch(`http://127.0.0.1:${shared.server.port}${path}`);
  const { build } = await (await get('/files.json')).json();
  proxy.intercept = async (path) => {
    if (path !== '/' && path !== '/files.json' && !path.startsWith(`/assets/${oldBuild}/`)) return undefined;
    const response = await get(path.replace(oldBuild, build));
    return { type: response.headers.get('Content-Type'), body: (await response.text()).replaceAll(build, oldBuild) };
  };
  return build;
}

/** isInstalled waits until the service worker of a build controls a page. */
const isInstalled = (page, build) =>
  until(build, () => page.evaluate(() => navigator.serviceWorker.controller?.scriptURL.match(/build=(\w+)/)[1]));

const statusOf = (page, path) => page.evaluate(async (path) => (await fetch(path)).status, path);

browserTest('an update keeps the files of an old tab, and does not download unchanged data', async (fixture) => {
  const ann = await fixture.apiUser('Ann');
  const proxy = await RecordingProxy.open(shared.server.port);
  const context = await shared.context({ serviceWorkers: 'allow' });
  const emojiDownloads = () => proxy.requests.filter(({ path }) => path.includes('/en-emoji')).length;
  try {
    const newBuild = await serveAsOldBuild(proxy);
    const oldTab = await context.newPage();
    await oldTab.goto(`${proxy.url}/#token=${ann.token}`);
    await isInstalled(oldTab, oldBuild);
    assert.equal(emojiDownloads(), 1);

    proxy.intercept = undefined;
    const newTab = await context.newPage();
    await newTab.goto(proxy.url);
    await isInstalled(newTab, newBuild);
    assert.equal(emojiDownloads(), 1);

    // The service worker caches chat.js in advance, but not leaflet.js.
    assert.equal(await statusOf(oldTab, `/assets/${oldBuild}/chat.js`), 200);
    assert.equal(await statusOf(oldTab, `/assets/${oldBuild}/leaflet.js`), 404);
    assert.equal(await statusOf(newTab, `/assets/${newBuild}/leaflet.js`), 200);
    assert.equal(await statusOf(newTab, '/assets/build/leaflet.js'), 404);

    // A reload starts the new build, even offline.
    proxy.close();
    await oldTab.reload();
    await oldTab.getByRole('navigation', { name: 'Kith' }).waitFor();
    assert.equal(await oldTab.locator('script[type=module]').getAttribute('src'), `/assets/${newBuild}/index.js`);
  } finally {
    await context.close();
    proxy.close();
  }
});
