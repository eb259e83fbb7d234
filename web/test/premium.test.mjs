// Premium and sponsored messages, in the demo of `kith dev`. Set SCREENSHOTS to a folder to capture the screens.

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';
import { Server } from './server.mjs';

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();

browserTest('premium: a user sees an ad, subscribes, and sees no more ads', async (fixture) => {
  fixture.server = await Server.town(1, '--set=tenants.demo.policy.max_bio_chars=100');
  const ann = await fixture.visitor('Ann');
  const { page } = ann;
  await ann.opens('Harbour Notices');
  const channel = page.url();
  await ann.sees('Lighthouse Tours');
  await fixture.screenshot(ann, 'sponsored-message');

  await page.locator('.main-pane > header').getByRole('button', { name: 'More' }).click();
  await page.getByRole('menuitem', { name: 'Translate' }).click();
  await page.getByText('This feature is part of Premium.').waitFor();
  await press(page, 'Cancel');
  await page.goto(`${ann.link.url}/#/settings/profile`);
  await page.getByRole('textbox', { name: 'About' }).fill('x'.repeat(101));
  await page.keyboard.press('Tab');
  await page.getByText('Premium raises your limit from 100 to 200.').waitFor();
  await fixture.screenshot(ann, 'premium-prompt');
  await press(page, 'Cancel');

  await page.goto(channel);
  await press(page, 'Why this ad');
  await page.getByText('It matches this channel’s topic.').waitFor();
  await fixture.screenshot(ann, 'sponsored-why');
  await page.getByRole('link', { name: 'Remove ads with Premium' }).click();
  await page.getByText('$4.99 per month').waitFor();
  await fixture.screenshot(ann, 'premium-offer');
  await press(page, 'Subscribe');
  await page.getByLabel('Card number').waitFor();
  const provider = new URL(page.url()).origin;
  await press(page, 'Pay');
  await page.getByText('Renews on').waitFor();
  await fixture.screenshot(ann, 'premium-active');
  await press(page, 'Cancel subscription');
  await press(page, 'Stop renewing');
  await page.getByText('Ends on').waitFor();

  await page.goto(channel);
  await ann.log.getByText('Welcome to Harbour Notices').waitFor();
  assert.deepEqual(await ann.call('Sponsored.Get', { conversation_id: Number(channel.split('/').at(-1)) }), {});
  assert.equal(await page.getByText('Lighthouse Tours').count(), 0);
  ann.requests.delete(provider);
});

async function fillCampaign(page) {
  await press(page, 'New campaign');
  const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  for (const [label, value] of Object.entries({
    Advertiser: 'Bakery',
    Text: 'Fresh bread',
    Link: 'https://example.com',
    'Last day': tomorrow,
  }))
    await page.getByLabel(label).fill(value);
}

browserTest('sponsored: an operator uploads an audience from a spreadsheet', async (fixture, t) => {
  fixture.server = await Server.start('tenants.demo.policy.sponsored_targeting=true');
  const context = await shared.context();
  t.after(() => context.close());
  const page = await context.newPage();
  await page.goto(fixture.server.runCommand('console'));
  await page.getByRole('link', { name: 'Campaigns' }).click();
  await fillCampaign(page);
  await page.getByLabel('Show only to an uploaded audience').check();
  await press(page, 'Create');
  await page.getByRole('link', { name: 'Bakery' }).click();
  await press(page, 'Upload audience');
  const upload = async (text) => {
    await page.getByLabel('File').setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(text) });
    await press(page, 'Upload');
  };
  await upload('Name;Phone\nAnn;07700 900123');
  await page.getByText('Line 2: “07700 900123”').waitFor();
  const request = page.waitForRequest(/campaigns\/audience/);
  await upload('Name;Phone\nAnn;+44 (0)7700 900123');
  assert.deepEqual((await request).postDataJSON().hashes, [hash('sha256', '+447700900123')]);
  await page.getByText('The audience is uploaded.').waitFor();
});

browserTest('sponsored: an operator enters a campaign, which a channel with its topic shows', async (fixture) => {
  fixture.server = await Server.start(
    'tenants.demo.policy.sponsored_min_subscribers=1',
    'tenants.demo.policy.sponsored_targeting=true',
  );
  const context = await shared.context();
  const page = await context.newPage();
  await page.goto(fixture.server.runCommand('console'));
  await page.getByRole('link', { name: 'Campaigns' }).click();
  await fillCampaign(page);
  await page.getByLabel('Food').check();
  await page.reload(); // The form keeps a draft.
  await press(page, 'New campaign');
  await page.getByText('Draft restored').waitFor();
  await fixture.screenshot({ page }, 'console-new-campaign');
  await press(page, 'Create');
  await page.getByText('Running').waitFor();
  await press(page, 'New campaign');
  assert.equal(await page.getByLabel('Advertiser').inputValue(), '');
  await press(page, 'Cancel');

  const ann = await fixture.person('Ann');
  const { conversation_id } = await ann.call('Channels.Create', { request_id: '1', name: 'Recipes', public: true });
  await ann.call('Groups.SetUsername', { conversation_id, username: 'recipes' });
  await ann.opens('Recipes');
  const channel = ann.page.url();
  await ann.page.goto(`${channel}/details`);
  await ann.page.locator('.tabs').getByText('Permissions').click();
  await ann.page.getByLabel('Topic').selectOption('Food');
  await until('FOOD', async () => (await ann.call('Sponsored.GetTopic', { conversation_id })).topic);
  await fixture.screenshot(ann, 'sponsored-topic');
  await ann.page.goto(channel);
  await ann.page.reload(); // Discard the cached absence of an ad.
  await press(ann.page, 'Why this ad');
  await press(ann.page, 'Report ad');
  await ann.page.getByText('Ad reported and hidden.').waitFor();
  await ann.page.getByText('Fresh bread').waitFor({ state: 'detached' });

  await page.getByRole('link', { name: 'Bakery' }).click();
  await page.getByRole('row', { name: 'Under 50 Under 50 1' }).waitFor();
  await fixture.screenshot({ page }, 'console-campaign');
  await context.close();
});
