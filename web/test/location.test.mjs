// Tests locations in a chat: a single point as a message, and live locations, which leave no history.

import assert from 'node:assert/strict';
import { axe, accessibilityViolations } from './accessibility.test.mjs';
import { browserTest } from './browser-test.mjs';
import { passTime } from './fake-clock.mjs';
import { until } from './fixture.mjs';

const home = { latitude: 48.861234, longitude: 2.336789, accuracy: 20 };
const north = (metres) => ({ ...home, latitude: home.latitude + metres / 111_195 });

/** counting runs in a page, and counts its geolocation requests. */
function counting() {
  const ask = navigator.geolocation.getCurrentPosition.bind(navigator.geolocation);
  globalThis.fixes = 0;
  navigator.geolocation.getCurrentPosition = (got, failed, how) => {
    globalThis.fixes++;
    ask(got, failed, { ...how, maximumAge: 0 });
  };
}

async function walker(fixture, name, geolocation, settings) {
  const p = await fixture.person(name, {
    geolocation,
    permissions: ['geolocation'],
    reducedMotion: 'reduce',
    ...settings,
  });
  await p.context.addInitScript(counting);
  await p.context.addInitScript({ path: axe });
  await p.page.reload();
  const presses = (label) => p.page.getByRole('button', { name: label }).first().click();
  return Object.assign(p, {
    presses,
    strip: p.page.getByRole('complementary', { name: 'Live location' }),
    fixes: () => p.page.evaluate(() => globalThis.fixes),
    async locates(how) {
      await p.page.locator('form').getByRole('button').first().click();
      await p.page.getByRole('menuitem', { name: 'Location' }).click();
      await presses(how);
    },
    async shares() {
      await p.call('Consents.Give', { purpose: 'live_location', version: 1 });
      await p.locates('Share my live location');
      await p.log.getByRole('img', { name: /^Map.*You$/ }).waitFor();
    },
  });
}

async function two(fixture, annSettings) {
  const [ann, bob] = [await walker(fixture, 'Ann', home, annSettings), await walker(fixture, 'Bob', north(2000))];
  const talk = await fixture.direct(ann, bob);
  await ann.says(talk, 'hello');
  await Promise.all([ann.opens('Bob'), bob.opens('Ann')]);
  return { ann, bob, talk };
}

/** A device sends a point every 10 s at most. */
const slowly = { timeout: 30_000 };

browserTest('a location is sent as a message, and leads to a map only by a press', async (fixture) => {
  const { ann, bob } = await two(fixture);
  await ann.locates('Send my current location');
  await bob.sees('48.86123, 2.33679');
  assert.match(
    await bob.log.getByRole('link', { name: 'Open in OpenStreetMap' }).getAttribute('href'),
    /mlat=48.861234&mlon=2.336789&zoom=17/,
  );
  assert.equal(await bob.log.getByText('Accurate to').count(), 0);
  await ann.context.setGeolocation({ ...home, accuracy: 1400 });
  await ann.locates('Send my current location');
  await Promise.all([ann.sees('Accurate to 1.4 km'), bob.sees('Accurate to 1.4 km')]);
  assert.match(
    await bob.log.getByRole('link', { name: 'Open in OpenStreetMap' }).last().getAttribute('href'),
    /zoom=13/,
  );
  await fixture.screenshot(bob, 'live-rough');
});

browserTest('two share their live locations, are told when they are near, and nothing is left', async (fixture) => {
  const { ann, bob, talk } = await two(fixture);
  await ann.locates('Share my live location');
  await ann.page.getByRole('dialog', { name: 'Share your live location?' }).waitFor();
  assert.equal(await ann.fixes(), 0, 'the browser was asked before the consent');
  await ann.presses('Agree and share');
  await ann.strip.getByText('15 minutes left').waitFor();
  await bob.log.getByRole('img', { name: /^Map.*Ann/ }).waitFor();
  await bob.shares();

  await bob.presses('View all live locations');
  const all = bob.page.getByRole('dialog', { name: 'Live location' });
  await all.getByText('Ann · 2 km').waitFor();
  await all.getByRole('combobox').selectOption('500 m');
  for (const p of [ann, bob]) assert.deepEqual(await p.page.evaluate(accessibilityViolations), []);
  await ann.page.reload(); // Sharing continues after a reload.
  // From now on, the server stores each point and checks the distance.
  await until(500, async () => (await bob.call('Live.List', { conversation_id: talk })).live[1].near_m);
  await ann.context.setGeolocation(north(1700));
  await all.getByText('Ann · 300 m').waitFor(slowly);
  await all.getByText('Ann is nearby: 300 m').waitFor(slowly);
  await ann.strip.getByText('Bob is nearby: 300 m').waitFor();
  await ann.strip.getByRole('link', { name: 'Bob' }).waitFor();
  await ann.call('Dialogs.SetHidden', { conversation_id: talk, hidden: true });
  await ann.strip.getByText('Someone is nearby: 300 m').waitFor();
  assert.doesNotMatch(await ann.strip.innerHTML(), /Bob|href="#\/c/, 'the strip gives a hidden chat away');

  // The stylesheets of other screens must not affect the live location strip.
  const { assets } = await ann.page.evaluate(async () => (await fetch('/files.json')).json());
  for (const url of assets.filter((path) => path.endsWith('.css'))) await ann.page.addStyleTag({ url });
  assert.ok(
    await ann.strip.getByRole('button', { name: 'Stop' }).evaluate((stop) => stop.closest('p').offsetHeight < 200),
    'the strip covers the page',
  );
  await ann.strip.getByRole('button', { name: 'Stop' }).click();
  await until(1, () => all.getByRole('listitem').filter({ hasText: 'left' }).count());
  await bob.page.keyboard.press('Escape');
  await Promise.all([ann.sees('Ended'), bob.sees('Ended'), ann.strip.waitFor({ state: 'detached' })]);
  await bob.log.getByText('Ended').click({ button: 'right' });
  assert.equal(await bob.page.getByRole('menuitem', { name: 'Forward' }).count(), 0);
  for (const p of [ann, bob])
    assert.doesNotMatch(JSON.stringify((await p.context.storageState({ indexedDB: true })).origins), /2\.3367/);
});

browserTest('a live location that was stopped without a connection sends no more points', async (fixture) => {
  const { ann, bob } = await two(fixture);
  await ann.shares();
  await ann.goesOffline();
  await ann.strip.getByRole('button', { name: 'Stop' }).click();
  await ann.strip.getByText('Stopping').waitFor();
  const asked = await ann.fixes();
  ann.link.restore();
  await bob.log.getByText('Ended').waitFor(slowly);
  assert.equal(await ann.fixes(), asked);
});

browserTest(
  'a live location from another device says if nobody sees it and if its point is old, and is stopped here without asking this browser',
  async (fixture) => {
    const { ann, bob, talk } = await two(fixture, { fakeClock: true });
    await ann.call('Consents.Give', { purpose: 'live_location', version: 1 });
    await ann.call('Privacy.Set', { act: 'SEE_LIVE', audience: 'NOBODY' });
    const { seq } = await ann.call('Live.Start', { conversation_id: talk, seconds: 24 * 3600 });
    await bob.sees('Location unavailable');
    await ann.strip.getByText('from another device').waitFor();

    await ann.strip.getByText('hide it from everyone in that chat').waitFor();
    await fixture.screenshot(ann, 'live-unseen');
    await ann.presses('Choose who can see it');
    await ann.page
      .getByRole('dialog', { name: 'Live location' })
      .getByRole('radio', { name: /^Everyone/ })
      .check();
    await ann.presses('Done');
    await ann.strip.getByText('hide it from everyone in that chat').waitFor({ state: 'detached' });

    await ann.call('Live.Move', { conversation_id: talk, seq, point: { latitude: 48 } });
    await bob.log.getByText('Updated at').waitFor();
    await bob.page.clock.setSystemTime(Date.now() + 21 * 3_600_000);
    await bob.presses('View all live locations');
    await bob.page.getByRole('dialog').getByText('Last updated 21 hours ago').waitFor();
    await bob.page.locator('dialog .live-marker.past').waitFor();
    await fixture.screenshot(bob, 'live-stale');
    await bob.page.clock.setSystemTime(Date.now());
    await bob.page.keyboard.press('Escape');

    await passTime(ann.page, 1200); // Long enough for the page to check twice whether to send a point.
    await ann.strip.getByRole('button', { name: 'Stop' }).click();
    await bob.sees('Ended');
    assert.equal(await ann.fixes(), 0);
  },
);

browserTest('the consent and the strip fit a narrow screen in Russian', async (fixture) => {
  const [ann, bob] = [
    await walker(fixture, 'Ann', home, { locale: 'ru', viewport: { width: 360, height: 700 } }),
    await fixture.apiUser('Bob'),
  ];
  const talk = await fixture.group('Поход на Эльбрус всем отделом 2027', ann, bob);
  await ann.page.evaluate((to) => {
    location.hash = to;
  }, `#/c/${talk}`);
  await ann.page.locator('.composer .i-attach').click();
  await ann.page.locator('[role=menu] .i-place').click();
  await ann.presses('Транслировать геопозицию');
  assert.ok((await ann.page.getByRole('button', { name: 'Отмена' }).boundingBox()).x >= 16, 'a button is cut off');
  await fixture.screenshot(ann, 'live-consent-ru');
  await ann.presses('Согласиться и начать');
  await ann.page.locator('.live-shares a').waitFor();
  assert.ok((await ann.page.locator('.live-shares').boundingBox()).height < 60, 'the strip has more than two lines');
  await fixture.screenshot(ann, 'live-strip-ru');
});

browserTest('no live location begins with a fix that is rough, or with none', async (fixture) => {
  const { ann, talk } = await two(fixture);
  await ann.call('Consents.Give', { purpose: 'live_location', version: 1 });
  await ann.context.setGeolocation({ ...home, accuracy: 5000 });
  await ann.locates('Share my live location');
  await ann.page.getByText('isn’t accurate enough').waitFor();
  await ann.context.setGeolocation(null);
  await ann.presses('Share my live location');
  await ann.page.getByText('Couldn’t get your location').waitFor(slowly);
  assert.deepEqual(await ann.call('Live.List', { conversation_id: talk }), {});
});

browserTest(
  'a live location whose first point the server has dropped does not stay empty for a minute',
  async (fixture) => {
    const { ann, bob, talk } = await two(fixture);
    await ann.call('Consents.Give', { purpose: 'live_location', version: 1 });
    await ann.locates('Close'); // Preloads the location sheet.
    // The call fails, but uses up the rate limit.
    await ann.call('Live.Move', { conversation_id: talk }).catch(() => {});
    await ann.locates('Share my live location');
    await bob.log.getByRole('img', { name: /^Map.*Ann/ }).waitFor(slowly);
  },
);
