// Signing in again after a restore that has ended all sessions.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { browserTest } from './browser-test.mjs';
import { button, goes } from './encryption-actions.mjs';
import { chatsOf, deviceIs, encryptDirects, engine, textsOf, useEncryption } from './encryption-fixture.mjs';
import { until } from './fixture.mjs';

const password = 'correct horse battery';

async function signsIn({ page }, username) {
  await page.getByRole('textbox').fill(username);
  await button(page, 'Continue').click();
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.getByRole('navigation').first().waitFor();
}

const deviceOf = ({ page }) =>
  page.evaluate(
    () => JSON.parse(atob(localStorage['kith-token'].split('.')[1].replace(/-/g, '+').replace(/_/g, '/'))).device,
  );

browserTest('restore: a user signs in again, and the device has lost nothing', async (fixture, t) => {
  const backups = await mkdtemp(join(tmpdir(), 'kith-backups-'));
  t.after(() => rm(backups, { recursive: true, force: true }));
  await useEncryption(fixture, encryptDirects, 'tenants.demo.accounts=kith', `backup.dir=${backups}`);
  const { server } = fixture;
  const [ann, cat] = [await fixture.apiUser('Ann'), await fixture.apiUser('Cat')];
  const bob = await fixture.person('Bob');
  for (const user of [ann, cat]) {
    await user.call('Profiles.ClaimName', { username: `${user.name.toLowerCase()}_lee` });
    await user.call('Credentials.SetPassword', { password });
  }
  const browser = await fixture.signedOutDevice(ann);
  const { page } = browser;
  await page.route('**/features.json*', () => {}, { times: 1 }); // The socket connects before the features have loaded.
  await signsIn(browser, 'ann_lee');
  browser.device = await deviceOf(browser);
  for (const person of [browser, bob]) await deviceIs(person, 'ready');
  const talk = await fixture.direct(ann, bob);
  const club = await fixture.group('Club', bob, ann);
  const secret = await engine(browser, 'startSecretChat', bob.id);
  const writes = async (chat, text) => {
    await goes(browser, `#/c/${chat}`);
    await browser.writes(text);
  };
  await writes(talk, 'encrypted');
  await until(['encrypted'], () => textsOf(bob, talk));
  server.runCommand('backup', 'saved');
  await writes(secret, 'secret');
  await until(1, async () => (await chatsOf(bob)).filter(({ id }) => id < 0).length);
  await goes(browser, `#/c/${club}`);
  await browser.field.fill('a draft');
  await goes(browser, `#/c/${talk}`);
  await until('a draft', async () => (await ann.dialog(club)).settings?.draft?.text);
  const recoveryKey = await engine(browser, 'recoveryKey');
  await browser.goesOffline();
  await browser.writes('queued');

  bob.link.wasDown = true;
  for (const person of [browser, bob]) person.refusals.push(401);
  await server.restoreBackup(join(backups, 'saved'), '2026-05-31T14:05:00Z');
  browser.link.restore();
  const prompt = page.getByText('The server was restored from a backup. Sign in to the same account');
  await prompt.waitFor();
  await fixture.screenshot(browser, 'restore-sign-in');
  await page.reload();
  await prompt.waitFor();

  // Another account sees nothing of Ann's, and signing it out erases nothing of hers.
  await signsIn(browser, 'cat_lee');
  await browser.row('Service Notifications').waitFor();
  assert.doesNotMatch(await page.locator('body').innerText(), /Bob|Club|encrypted|secret|queued|a draft/);
  await goes(browser, '#/settings/devices');
  await button(page, /^Sign out/)
    .first()
    .click();
  await button(page.getByRole('dialog'), 'Sign out').click();
  await button(page, 'Continue').waitFor();

  await signsIn(browser, 'ann_lee');
  assert.equal(await deviceOf(browser), browser.device);
  await deviceIs(browser, 'ready');
  assert.equal(await engine(browser, 'recoveryKey'), recoveryKey);
  await until(['encrypted', 'queued'], () => textsOf(browser, talk));
  await until(['secret'], () => textsOf(browser, secret));
  await goes(browser, `#/c/${club}`);
  await until('a draft', () => browser.field.inputValue());
  await browser.row('Service Notifications').click();
  await browser.log.getByText('after May 31, 2026 14:05 (UTC) was undone').waitFor();
  await fixture.screenshot(browser, 'restore-notice');

  // Bob's sign-in link has no refresh token, so he needs a new one.
  await bob.page.getByRole('heading', { name: 'Sign in again' }).waitFor();
  await bob.closesPage();
  await bob.opensApp();
  await until(['encrypted', 'queued'], () => textsOf(bob, talk));
  const bobsSecret = (await chatsOf(bob)).find(({ id }) => id < 0).id;
  await writes(secret, 'still secret');
  await until(['secret', 'still secret'], () => textsOf(bob, bobsSecret));
});
