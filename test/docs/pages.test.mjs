// The pages of the reference in a browser.

import assert from 'node:assert/strict';
import { Server } from '../../web/test/server.mjs';
import { shared, until } from '../../web/test/fixture.mjs';
import { address, accessibilityViolations, phone, test } from './fixture.mjs';

test('somebody who has the web client finds a method on a phone, and tries it', async (reader) => {
  const token = shared.server.token('tester', 'docs');
  const page = await reader.browses(`http://${address()}/#token=${token}`, { ...phone, colorScheme: 'dark' });
  await until(true, () => page.evaluate(() => navigator.serviceWorker.controller !== null));
  await page.goto(`http://${address()}/docs/sync`);
  reader.errors = []; // Navigating away may have interrupted the web client while it was loading a script.
  assert.deepEqual(await accessibilityViolations(page), []);
  await page.getByRole('button', { name: 'Contents' }).click();
  await page.getByLabel('Find a method').fill('groups create');
  assert.deepEqual(await page.getByRole('navigation').getByRole('link').allInnerTexts(), [
    'Create',
    'CreateLink',
    'CreateRole',
  ]);
  assert.deepEqual(await page.locator('.services > p:visible').allInnerTexts(), ['App API: chats']);
  await page.getByRole('navigation').getByRole('link').first().click();
  await page.waitForURL('**/docs/Groups.Create');
  assert.ok(await page.getByRole('cell', { name: 'chat_name_required' }).isVisible());
  const uncommon = page.getByRole('cell', { name: 'announcement_too_long' });
  assert.ok(await uncommon.isHidden());
  await page.getByText('Other errors').click();
  await uncommon.waitFor();
  for (const [typed, status] of [
    ['wrong', '401 unauthorized'],
    [token, '200 OK'],
  ]) {
    await page.getByLabel('Token').fill(typed);
    await page.getByRole('button', { name: 'Send' }).click();
    await page.getByText(status).waitFor();
  }
  assert.deepEqual(await accessibilityViolations(page), []);

  await page.goto(`http://proxy.localhost:${shared.server.port}/docs/Groups.Create`);
  await page.getByLabel('This is not a development server').waitFor();
});

test('in production each command needs a confirmation, and the token goes nowhere but into the call', async (reader) => {
  const server = await Server.start('tenants.demo.profile=easemob');
  reader.ends.push(() => server.stop());
  const [token, origin] = [server.token('ann', 'docs'), `http://127.0.0.1:${server.port}`];
  const page = await reader.browses(`${origin}/docs/Groups.Create`, {
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  const calls = [];
  page.on('request', (r) => {
    if (r.method() === 'POST' || r.url().includes(token)) calls.push(r.url());
  });
  const send = page.getByRole('button', { name: 'Send' });
  await page.getByLabel('Token').fill(token);
  await send.click();
  await page.getByLabel('This is not a development server').check();
  await send.click();
  await page.getByText('200 OK').waitFor();
  await send.click();
  assert.deepEqual(await accessibilityViolations(page), []);

  await page.getByRole('button', { name: 'Go', exact: true }).click();
  await page.getByRole('button', { name: 'Copy' }).click();
  await page.getByRole('button', { name: 'Copied' }).waitFor();
  const copied = await page.evaluate(() => navigator.clipboard.readText());
  assert.ok(copied.includes(`url := "${origin}/v1/Groups.Create"`), copied);
  const kept = [
    copied,
    page.url(),
    await page.content(),
    await page.context().storageState({ indexedDB: true }),
    await page.evaluate(() => ({ ...sessionStorage })),
  ];
  assert.ok(!JSON.stringify(kept).includes(token), 'the token was kept');
  await page.goto(`${origin}/docs/limits`);
  await page.goBack();
  assert.equal(await page.getByLabel('Token').inputValue(), '');
  assert.deepEqual(calls, [`${origin}/v1/Groups.Create`]);
});
