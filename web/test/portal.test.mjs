// The developer portal of `kith dev`. Set SCREENSHOTS to a folder to capture each screen.

import assert from 'node:assert/strict';
import { exec } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { promisify } from 'node:util';
import { accessibilityViolations, axe } from './accessibility.test.mjs';
import { browserTest } from './browser-test.mjs';
import { shared, typeConfirmation, until } from './fixture.mjs';
import { Server } from './server.mjs';

const press = (page, name) => page.getByRole('button', { name, exact: true }).last().click();
const open = (page, name) => page.getByRole('link', { name, exact: true }).click();
const snippet = (page, name) => page.getByRole('figure', { name }).getByRole('code').textContent();

/** statusOf runs a copied curl command in a shell, and returns the HTTP status. */
async function statusOf(command) {
  const { stdout } = await promisify(exec)(`${command} --noproxy '*' -s -o /dev/null -w '%{http_code}'`);
  return Number(stdout);
}

async function signUp(page, check) {
  await page.getByPlaceholder(/^Email/).fill('dana@example.org');
  await check('sign-in');
  await page.keyboard.press('Enter');
  await page.getByPlaceholder('6-digit code').waitFor();
  const codes = await (await fetch(new URL('/dev/codes', page.url()))).text();
  await page.getByPlaceholder('6-digit code').fill(/\d{6}/.exec(codes)[0]);
  await press(page, 'Accept');
  await page.getByLabel('Password').fill('harbour lantern 47');
  await page.getByLabel('Full name').fill('Dana Reyes');
  await page.getByLabel('Contact email').fill('dana@example.org');
  await page.getByLabel('Phone').fill('+44 20 7946 0123');
  await check('details');
  await press(page, 'Continue');
}

/** quickStart creates an app, and returns the curl command that sends a message. */
async function quickStart(page, check) {
  await press(page, 'New app');
  await page.getByLabel('App name').fill('shop');
  await check('new-app');
  await press(page, 'Create app');
  await press(page.getByRole('figure', { name: 'POST /messages/users' }), 'Run');
  await page.getByText('Register the two users first.').waitFor();
  await press(page.getByRole('figure', { name: 'POST /users' }), 'Run');
  await page.getByText('HTTP 200').waitFor();
  const send = await snippet(page, 'POST /messages/users');
  assert.equal(await statusOf(send), 200);
  await check('quick-start');
  const [chat] = await Promise.all([page.context().waitForEvent('page'), press(page, 'Open chat as bob')]);
  await chat.getByText('Hello from the REST API!').waitFor();
  await chat.close();
  const stored = JSON.stringify(await page.context().storageState({ indexedDB: true }));
  assert.ok(!stored.includes(await snippet(page, 'Client secret')), 'the browser stored the client secret');
  return send;
}

async function retryCallback(page, check, send) {
  let status = 500;
  const endpoint = createServer(async (_, response) => response.writeHead(await status).end());
  await once(endpoint.listen(0, '127.0.0.1').unref(), 'listening');
  const shows = (text) =>
    until(true, async () => {
      await press(page, 'Refresh');
      return page.getByRole('cell', { name: text }).first().isVisible();
    });
  await open(page, 'Callbacks');
  await press(page, 'Add callback');
  await page.getByLabel('URL').fill(`http://127.0.0.1:${endpoint.address().port}/chat`);
  await page.getByLabel('When').selectOption('pre');
  await page.getByLabel('Timeout').fill('750');
  await page.reload(); // The form keeps a draft, also of the fields that depend on another one.
  await press(page, 'Add callback');
  await until('750', () => page.getByLabel('Timeout').inputValue());
  await page.getByLabel('When').selectOption('post');
  await check('new-callback');
  await press(page, 'Add');
  await press(page, 'Done');
  await statusOf(send);
  await shows('Failed');
  await check('callbacks');
  status = press(page, 'Retry now').then(() => 200); // The retry can arrive before the click returns.
  await status;
  await shows('Delivered');
  endpoint.close();
}

/** rotateSecret returns the `send` command with the new secret. */
async function rotateSecret(page, check, send) {
  await open(page, 'API keys');
  await page.getByText('Current secret').waitFor();
  await check('keys');
  await press(page, 'Rotate secret');
  await page.getByLabel('The current secret expires').selectOption('immediately');
  await press(page, 'Create new secret');
  const secret = await snippet(page, 'Client secret');
  await press(page, 'Done');
  await until(401, () => statusOf(send));
  assert.equal(await statusOf((await snippet(page, 'POST /token')).replace('YOUR_CLIENT_SECRET', secret)), 200);
  return send.replace(/Bearer [^']+/, `Bearer ${secret}`);
}

async function upgrade(page, check) {
  await open(page, 'Usage');
  await page.getByText('Users: the quota is full').waitFor();
  await check('usage');
  await open(page, 'View plans');
  await press(page, 'Upgrade to Pro');
  await press(page, 'Pay');
  await page.getByText('Renews on').waitFor();
  await page.getByRole('region', { name: 'Pro' }).getByText('Current plan').waitFor();
  await check('billing');
  await press(page, 'Cancel subscription');
  await press(page, 'Stop renewing');
  await page.getByText('Ends on').waitFor();
}

async function exportAndDelete(page, check, send) {
  await open(page, 'Settings');
  await page.getByRole('button', { name: 'policy.edit_window' }).click();
  await page.getByLabel('Value').fill('17m');
  await press(page, 'Save');
  await page.getByRole('button', { name: 'policy.edit_window 17m' }).waitFor();
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download')]);
  assert.match(await readFile(await download.path(), 'latin1'), /^PK/);
  await check('settings');
  assert.equal(await statusOf(send), 200);
  await press(page, 'Delete');
  await page.getByLabel('to confirm').fill('shop');
  await press(page, 'Delete app');
  await page.getByText('Create your first app').waitFor();
  assert.equal(await statusOf(send), 404);
}

async function contactSupportAndLeave(page, check) {
  await open(page, 'Support');
  await page.getByRole('button', { name: 'Contact support Ask a question, or get a lost account back' }).click();
  await page.getByRole('textbox', { name: 'Message' }).fill('Can I get an invoice?');
  await page.keyboard.press('Enter');
  await page.getByRole('log').getByText('Can I get an invoice?').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Attach' }).count(), 0, 'developers cannot store files');
  await press(page, 'Close');
  await check('support');
  await open(page, 'Account');
  await page.getByText('Dana Reyes').waitFor();
  await open(page, 'Devices');
  await page.getByRole('heading', { name: 'This device' }).waitFor();
  await open(page, 'About your data');
  await page.getByRole('button', { name: 'Delete account' }).waitFor();
  await check('account');
  await press(page, 'Delete account');
  await typeConfirmation(page.getByRole('dialog'));
  await press(page, 'Delete account');
  await page.getByRole('heading', { name: /deleted/, level: 1 }).waitFor();
}

browserTest('portal: a developer signs up, sends a message by REST, pays, and leaves', async (fixture) => {
  const plans = ['free.title=Free', 'free.policy.tenant_users=2', 'pro.title=Pro', 'pro.price=4900'];
  fixture.server = await Server.town(1, '--logs=none', ...plans.map((setting) => `--set=plans.${setting}`));
  const context = await shared.context();
  const problems = [];
  context.on('weberror', (e) => problems.push(e.error().stack));
  const page = await context.newPage();
  await page.addInitScript({ path: axe });
  const check = async (name) => {
    problems.push(...(await page.evaluate(accessibilityViolations)).map((problem) => `${name}: ${problem}`));
    await fixture.screenshot({ page }, `portal-${name}`);
  };
  try {
    await page.goto(`http://127.0.0.1:${fixture.server.port}/developers`);
    await signUp(page, check);
    const send = await rotateSecret(page, check, await quickStart(page, check));
    await retryCallback(page, check, send);
    await upgrade(page, check);
    await exportAndDelete(page, check, send);
    await contactSupportAndLeave(page, check);
    assert.deepEqual(problems, []);
  } catch (cause) {
    throw new Error(`${cause.message}\nThe portal shows:\n${await page.locator('body').ariaSnapshot()}`, { cause });
  } finally {
    await context.close();
  }
});
