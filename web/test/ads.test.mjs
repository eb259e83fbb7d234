// Buying an ad with the fake payment provider. Set SCREENSHOTS to a folder to capture the screens.

import { browserTest } from './browser-test.mjs';
import { shared, until } from './fixture.mjs';
import { Server } from './server.mjs';
import { decide, goTo, grantRoles, openCase } from './staff-actions.mjs';

const press = (page, name) => page.getByRole('button', { name, exact: true }).click();

browserTest('ads: an advertiser pays, is approved, and sees the total rise to the budget', async (fixture) => {
  const server = await Server.townWithDefaults('chatters', ['tenants.demo.policy.sponsored_self_service=true']);
  fixture.server = server;
  const ann = await fixture.person('Ann');
  const mia = await fixture.person('Mia');
  grantRoles(mia, 'moderator');
  const { conversation_id } = await mia.call('Channels.Create', { request_id: '1', name: 'Recipes', public: true });
  await mia.call('Groups.SetUsername', { conversation_id, username: 'recipes' });
  await mia.call('Sponsored.SetTopic', { conversation_id, topic: 'FOOD', language: 'nl' });
  await ann.call('Groups.Join', { conversation_id });
  const callAsViewers = async (first, count, method, request) => {
    const tokens = Array.from({ length: count }, (_, i) => server.token(`viewer-${first + i}`, 'phone'));
    while (tokens.length) await Promise.all(tokens.splice(0, 20).map((token) => server.call(token, method, request)));
  };
  await callAsViewers(0, 1000, 'Groups.Join', { conversation_id }); // Smaller channels have no ads under this profile.

  const { page } = ann;
  await goTo(page, '#/settings');
  await page.getByRole('link', { name: 'My ads' }).click();
  await press(page, 'New ad');
  const form = page.getByRole('dialog');
  for (const [name, value] of Object.entries({
    Advertiser: 'Bakery',
    Text: 'Fresh bread',
    Link: 'https://example.com',
  }))
    await form.getByRole('textbox', { name }).fill(value);
  for (const [name, label] of Object.entries({ Topics: 'Food', Languages: 'Dutch', Viewers: '200' }))
    await form.getByRole('combobox', { name }).selectOption({ label });
  await fixture.screenshot(ann, 'ads-form');
  await press(page, 'Save');
  await page.getByText('Draft').waitFor();
  await fixture.screenshot(ann, 'ads-draft');
  await press(page, 'Pay US$2.00');
  await page.getByLabel('Card number').waitFor();
  const provider = new URL(page.url()).origin;
  await press(page, 'Pay');
  await page.getByText('In review').waitFor();

  const review = await openCase(mia.page, 'Moderation', 'Ad review');
  await review.getByText('Topics: Food · Languages: Dutch').waitFor();
  await fixture.screenshot(mia, 'ads-case');
  await decide(mia.page, 'Approve ad');
  await page.getByText('Running').waitFor();

  const [{ campaign_id }] = (await ann.call('Ads.List')).items;
  const context = await shared.context();
  const operator = await context.newPage();
  await operator.goto(server.runCommand('console'));
  await operator.getByRole('link', { name: 'Campaigns' }).click();
  const view = async (first, count) => {
    await callAsViewers(first, count, 'Sponsored.Record', { conversation_id, campaign_id, action: 'VIEW' });
    // The console stores the pending counts before it reads them, which saves waiting a minute.
    await operator.getByRole('link', { name: 'Bakery' }).click();
    await operator.getByRole('row', { name: 'Under 50' }).waitFor();
    await operator.goBack();
  };
  await view(0, 199); // Each step needs up to 99 more viewers than it shows.
  await page.getByText('100 of 200 viewers').waitFor();
  await fixture.screenshot(ann, 'ads-running');
  await view(199, 100);
  await page.getByText('Budget spent').waitFor();
  await page.getByText('US$2.00 of US$2.00 spent').waitFor();
  ann.requests.delete(provider);
  await context.close();
});

browserTest('ads: an audience of 20,000 numbers is uploaded, and is final after an attempt to pay', async (fixture) => {
  const settings = ['self_service', 'targeting'].map((key) => `tenants.demo.policy.sponsored_${key}=true`);
  fixture.server = await Server.townWithDefaults('chatters', settings);
  const ann = await fixture.person('Ann');
  const ad = { advertiser: 'Bakery', text: 'Fresh bread', url: 'https://example.com', audience_only: true };
  await ann.call('Ads.Create', { request_id: '1', ad, max_viewers: 20_000 });
  const { page } = ann;
  ann.refusals.push(400, 400);
  await goTo(page, '#/settings');
  await page.getByRole('link', { name: 'My ads' }).click();
  await press(page, 'Pay US$200.00');
  await page.getByText(/^upload at least 20000 phone numbers/i).waitFor();

  const numbers = Array.from({ length: 20_000 }, (_, i) => `+316${10_000_000 + i}`);
  const file = { name: 'audience.txt', mimeType: 'text/plain', buffer: Buffer.from(numbers.join('\n')) };
  await page.getByRole('region', { name: 'Bakery' }).locator('input[type=file]').setInputFiles(file);
  await page.getByText(/^Audience uploaded/).waitFor();
  await press(page, 'Pay US$200.00');
  await page.getByText(/^the audience must match/i).waitFor();
  await page.getByRole('button', { name: 'Upload audience' }).waitFor({ state: 'detached' });
});

browserTest('ads: every card and dialog says what happens to the money', async (fixture) => {
  fixture.server = await Server.townWithDefaults('chatters', ['tenants.demo.policy.sponsored_self_service=true']);
  const ann = await fixture.person('Ann', { viewport: { width: 390, height: 780 } });
  const mia = await fixture.apiUser('Mia');
  grantRoles(mia, 'moderator');
  const { page } = ann;
  const card = (name) => page.getByRole('region', { name });
  const adOf = (advertiser, text = 'Fresh bread') => ({ advertiser, text, url: 'https://example.com' });
  const submit = async (advertiser, max_viewers) => {
    const { campaign_id } = await ann.call('Ads.Create', { request_id: advertiser, ad: adOf(advertiser), max_viewers });
    const { url } = await ann.call('Ads.Pay', { campaign_id });
    await fetch(url, { method: 'POST', body: new URLSearchParams({ card: '4242424242424242' }), redirect: 'manual' });
    await card(advertiser).getByText('is on hold').waitFor();
    return campaign_id;
  };
  const review = async (outcome) => {
    const open = async () => (await mia.call('Cases.List', { queue: 'MODERATOR' })).cases ?? [];
    await until(1, async () => (await open()).length);
    const [{ id: case_id }] = await open();
    await mia.call('Cases.Claim', { case_id });
    await mia.call('Cases.Decide', { case_id, decision: { outcome, statement: 'Checked.' } });
    await until(0, async () => (await open()).length);
  };
  await goTo(page, '#/settings');
  await page.getByRole('link', { name: 'My ads' }).click();

  const campaign_id = await submit('Bakery', 1000);
  await review('APPROVE_AD');
  await card('Bakery').getByText('Running', { exact: true }).waitFor();
  await ann.call('Ads.Edit', { request_id: 'edit', campaign_id, ad: adOf('Bakery', 'Stale bread') });
  await review('REJECT_AD');
  await card('Bakery').getByText('Rejected').waitFor();
  await card('Bakery').getByText('ChargedUS$10.00SpentUS$0.00LeftUS$10.00').waitFor();
  await submit('Dairy', 500);
  await review('REJECT_AD');
  await card('Dairy').getByText('Nothing was charged, and the hold on your card was released.').waitFor();
  await fixture.screenshot(ann, 'ads-money');

  await press(card('Bakery'), 'Delete');
  const dialog = page.getByRole('dialog');
  await dialog.getByText('The unspent US$10.00 of the US$10.00 you paid goes back to your card.').waitFor();
  await fixture.screenshot(ann, 'ads-delete');
  await press(dialog, 'Delete');
  await card('Bakery').waitFor({ state: 'detached' });
  await goTo(page, '#/');
  await ann.row('Ad refund').click();
  await ann.log.getByText('Returned: 10.00 USD').waitFor();
  await fixture.screenshot(ann, 'ads-refund');
});
