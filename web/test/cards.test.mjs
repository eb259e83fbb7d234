// Link previews and contact cards.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { sampleImage } from './samples.mjs';
import { Server } from './server.mjs';

const click = (within, name) => within.getByRole('button', { name, exact: true }).click();

async function chatInTwoBrowsers(fixture) {
  const [ann, bob] = await Promise.all([fixture.person('Ann'), fixture.person('Bob')]);
  const talk = await fixture.direct(ann, bob);
  await Promise.all([ann.opens('Bob'), bob.opens('Ann')]);
  return { ann, bob, talk };
}

browserTest('cards: a link gets a preview, and only the server contacts the site', async (fixture, t) => {
  const image = await sampleImage('cove', 800, 420);
  const requests = [];
  const site = createServer(({ url }, response) => {
    requests.push(url);
    if (url === '/image') return response.end(image.buffer);
    response.write(
      `<title>Tides in ${url.slice(1)}</title><meta name="description" content="High and low water for every day of the month, with sunrise and sunset.">`,
    );
    response.end(url === '/May' ? '<meta property="og:image" content="/image">' : '');
  }).listen(0, '127.0.0.1');
  t.after(() => site.close());
  await once(site, 'listening');
  const host = `127.0.0.1:${site.address().port}`;
  fixture.server = await Server.start('tenants.demo.policy.link_previews=true', `link_previews.private_hosts=${host}`);
  const { ann, bob, talk } = await chatInTwoBrowsers(fixture);
  const card = (who, month) => who.log.getByRole('link', { name: `${host} Tides in ${month}` });

  // Messages do not wait for a slow preview.
  const slow = new Promise((resolve) => ann.page.route('**/Previews.Fetch', resolve, { times: 1 }));
  await ann.writes(`http://${host}/May`);
  await ann.writes('Have a look');
  await bob.sees('Have a look');
  await (await slow).continue();
  await card(bob, 'May').locator('[src^=blob]').waitFor();
  assert.equal(await bob.log.getByText('edited').count(), 0);

  await card(ann, 'May').waitFor();
  await ann.edits(`http://${host}/May`, `Sunday? http://${host}/May`);
  await bob.log.getByText('Sunday?').waitFor();
  await card(bob, 'May').waitFor();

  await ann.field.fill(`http://${host}/June`);
  await ann.page.getByText('Tides in June').waitFor();
  await fixture.screenshot(ann, 'link-preview');
  await ann.field.press('Enter');
  await card(bob, 'June').waitFor();
  await until(0, () => ann.log.getByText('sending').count());
  await ann.chooses('Remove preview', `http://${host}/June`);
  await card(bob, 'June').waitFor({ state: 'detached' });

  await ann.field.fill(`http://${host}/July`);
  await ann.page.getByText('Tides in July').waitFor();
  await ann.page.setViewportSize({ width: 320, height: 640 });
  const remove = await ann.page.getByRole('button', { name: 'Remove preview' }).boundingBox();
  assert.ok(remove.x + remove.width <= 320, 'the button is off the screen of a phone');
  await click(ann.page, 'Remove preview');
  await ann.field.press('Enter');

  // A message whose preview image has expired is still delivered.
  await ann.field.fill(`Again http://${host}/May`);
  await ann.page.locator('form').getByText('Tides in May').waitFor();
  await ann.call('Files.Delete', { ref: (await ann.call('Files.List', {})).files[0].ref });
  ann.refusals.push(404, 410);
  await ann.field.press('Enter');
  await bob.log.getByText('Again').waitFor();

  await ann.page.evaluate(() => location.assign('#/settings/privacy'));
  await ann.page.getByRole('switch', { name: 'Link previews' }).uncheck();
  await fixture.screenshot(ann, 'link-preview-setting');
  await until(undefined, async () => (await ann.call('Previews.Settings', {})).enabled);

  const { events } = await bob.call('Messages.History', { conversation_id: talk });
  assert.deepEqual(JSON.stringify(events).match(/Tides in \w+/g), ['Tides in May']);
  assert.deepEqual(requests, ['/May', '/image', '/June', '/July', '/May', '/image']);
});

browserTest('cards: a contact is shared from the attachment menu', async (fixture) => {
  const { ann, bob, talk } = await chatInTwoBrowsers(fixture);
  const cat = await fixture.apiUser('Cat');
  await ann.call('Contacts.Save', { user_id: cat.id, first_name: 'Landlady' });
  await fixture.direct(ann, cat);
  const sheet = ann.page.getByRole('dialog');
  const openSheet = async () => {
    await click(ann.page, 'Add');
    await ann.page.getByRole('menuitem', { name: 'Contact' }).click();
  };
  await openSheet();
  await sheet.getByText('Landlady').click();
  await fixture.screenshot(ann, 'share-contact');
  await click(sheet, 'Send');
  await bob.sees('Cat');

  await openSheet();
  await click(sheet, 'Enter a number');
  await sheet.getByLabel('Name', { exact: true }).fill('Harbor office');
  await sheet.getByLabel('Phone number').fill('+1 (202) 555-0123');
  await fixture.screenshot(ann, 'share-number');
  await click(sheet, 'Send');
  assert.equal(await bob.log.getByRole('link', { name: '555-0123' }).getAttribute('href'), 'tel:+12025550123');

  await ann.call('Messages.Send', {
    conversation_id: talk,
    content: { link: { url: 'https://harbor.example/hours', title: 'Opening hours' } },
  });
  await bob.log.getByRole('link', { name: 'harbor.example Opening hours' }).waitFor();
  await fixture.screenshot(bob, 'contact-cards');
  await click(bob.log, 'View profile');
  await bob.page.getByRole('dialog').getByText('Cat').first().waitFor();
});
