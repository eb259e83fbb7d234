// Buying from a bot with the fake payment provider. Set SCREENSHOTS to a folder to capture each screen.

import assert from 'node:assert/strict';
import { createBot } from './bots-fixture.mjs';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { Server } from './server.mjs';

const click = (within, name) => within.getByRole('button', { name }).click();
const option = (title, amount) => ({ id: title, title, prices: [{ label: 'Shipping', amount }] });

browserTest('payments: a user buys a T-shirt, and deletes the saved payment data', async (fixture) => {
  fixture.server = await Server.town(1, '--logs=none'); // Only `kith dev` runs the fake provider. This skips the demo.
  const ann = await fixture.person('Ann');
  const sheet = ann.page.getByRole('dialog');
  const sees = async (within, text, screen) => {
    await within.getByText(text).waitFor();
    await fixture.screenshot(ann, `payments-${screen}`);
  };
  const goTo = (hash) => ann.page.evaluate((to) => location.assign(to), hash);
  const bot = await createBot(fixture.server, ann.id, 'shirt_bot', { name: 'Shirt Shop' });

  await goTo('#/settings/bots');
  await click(ann.page, 'Shirt Shop');
  await click(ann.page, 'Payments');
  await sheet.getByLabel('Stripe API key').fill('sk_test_fake_1');
  await click(sheet, 'Connect');
  await sees(sheet, 'connected in test mode', 'provider');
  const provider_token = await sheet.getByText(':TEST:').textContent();
  await click(sheet, 'Close');
  await click(ann.page, 'Open chat');
  await click(ann.page, /^Start$/);
  await bot.call('sendInvoice', {
    chat_id: (await bot.next('message')).chat.id,
    title: 'Kith T-shirt',
    description: 'Organic cotton, size M.',
    payload: 'shirt-m',
    provider_token,
    currency: 'USD',
    prices: [
      { label: 'T-shirt', amount: 2200 },
      { label: 'Discount', amount: -200 },
    ],
    need_name: true,
    need_shipping_address: true,
    is_flexible: true,
  });
  await ann.row('Shirt Shop').getByText('Kith T-shirt').waitFor();
  await click(ann.log, 'Pay US$20.00');

  await sheet.getByLabel('Full name').fill('4242 4242 4242 4242');
  await sheet.getByLabel('Street address').fill('Lindenweg 5');
  await sheet.getByLabel('City', { exact: true }).fill('Berlin');
  await sheet.getByRole('combobox').selectOption('DE');
  assert.equal(await sheet.locator('select ~ svg').count(), 0, 'the field already draws an arrow');
  await until(true, async () => (await ann.storedData()).includes('"country_code":"DE"'));
  assert.doesNotMatch(await ann.storedData(), /4242 4242/);
  await ann.page.reload();
  await click(ann.log, 'Pay US$20.00');
  await until('Lindenweg 5', () => sheet.getByLabel('Street address').inputValue());
  await sheet.getByLabel('Full name').fill('4242 4242 4242 4242');
  await sheet.getByRole('switch').check();
  await click(sheet, 'Continue');
  await sees(sheet, 'Do not enter a card number here', 'details');
  await sheet.getByLabel('Full name').fill('Ann Lee');
  await click(sheet, 'Continue');
  const answerShipping = async (answer) =>
    bot.call('answerShippingQuery', { shipping_query_id: (await bot.next('shipping_query')).id, ...answer });
  await answerShipping({ ok: false, error_message: 'Please add a postal code.' });
  await sees(sheet, 'Please add a postal code.', 'declined');
  const focusIsOn = (hasText) => sheet.locator(':focus', { hasText }).waitFor();
  await focusIsOn('Please add a postal code.');
  await click(sheet, 'Try again');
  await focusIsOn('Continue');
  await sheet.getByLabel('Postal code').fill('10115');
  await click(sheet, 'Continue');
  await answerShipping({ ok: true, shipping_options: [option('Standard', 400), option('Express', 950)] });
  await focusIsOn('Express');
  await sheet.getByRole('radio', { name: 'Express' }).check();
  await sees(sheet, 'Pay US$29.50', 'total');

  const [page] = await Promise.all([ann.context.waitForEvent('page'), click(sheet, 'Pay US$29.50')]);
  await page.getByText('29.50 USD').waitFor();
  await fixture.screenshot({ page }, 'payments-page');
  await sees(sheet, 'Waiting for your payment', 'waiting');
  const origins = [page.url(), await page.getByRole('link').getAttribute('href')].map((url) => new URL(url).origin);
  await page.getByLabel('Save this card').check();
  await Promise.all([
    page.waitForEvent('close'),
    page.getByRole('button', { name: 'Pay' }).click({ noWaitAfter: true }),
  ]);
  for (const origin of origins) ann.requests.delete(origin);
  await bot.call('answerPreCheckoutQuery', {
    pre_checkout_query_id: (await bot.next('pre_checkout_query')).id,
    ok: true,
  });
  const { total_amount, order_info } = (await bot.next('message')).successful_payment;
  assert.deepEqual([total_amount, order_info.name, order_info.shipping_address.post_code], [2950, 'Ann Lee', '10115']);
  await sees(sheet, 'Payment successful', 'paid');
  await click(sheet, 'Done');
  await sees(ann.log, 'Payment successful', 'chat');
  await ann.log.getByText('ChargedUS$29.50').waitFor();
  await ann.log.getByRole('button', { name: 'Pay again' }).waitFor();

  await goTo('#/settings/privacy');
  await click(ann.page, 'Delete payment data');
  await sees(sheet, 'Ann Lee, Lindenweg 5', 'saved');
  await click(sheet, 'Delete');
  await sees(sheet, 'Deletion confirmed', 'deleted');
  assert.equal(await sheet.getByText('Lindenweg').count(), 0);
  assert.doesNotMatch(await ann.storedData(), /"value":{[^}]*Lindenweg/);

  await click(sheet, 'Close');
  await goTo('#/');
  await ann.opens('Shirt Shop');
  await ann.log.getByRole('button', { name: 'Pay again' }).waitFor();
  await ann.call('Bots.Delete', { bot_id: bot.id });
  await ann.page.reload();
  await ann.log.getByText('Organic cotton').waitFor();
  await ann.log.getByRole('button', { name: 'Pay again' }).waitFor({ state: 'detached' });
});
