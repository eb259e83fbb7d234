// Message requests, muting, deleting a chat, slow mode, @all and silent messages.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';

const choose = ({ page }, name) => page.getByRole('menuitem', { name }).click();

browserTest('a message request shows its limit, and the chat can be muted and deleted', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const { page } = ann;
  const { conversation_id } = await ann.call('Directs.Open', { user_id: bob.id });
  await ann.opens('Bob');
  for (const left of [3, 2, 1]) {
    await page.getByText(`You can send ${left} `).waitFor();
    await ann.writes(`old-${left}`);
  }
  await page.getByText('after your request is accepted').waitFor();
  await page.locator('[inert] textarea').waitFor();
  await fixture.screenshot(ann, 'request');
  await bob.call('Directs.Accept', { conversation_id });
  await page.getByText('Message request').waitFor({ state: 'detached' });

  const more = page.getByRole('button', { name: 'More' }).first();
  await more.click();
  await choose(ann, 'Mute');
  await fixture.screenshot(ann, 'mute');
  await choose(ann, 'For 1 hour');
  await until(true, async () => (await ann.dialog(conversation_id)).settings?.muted_until > Date.now());
  await more.click();
  await page.getByRole('menuitem', { name: 'Muted until' }).waitFor();
  await fixture.screenshot(ann, 'muted');
  await choose(ann, 'Delete chat');
  const remove = page.getByRole('dialog').getByRole('button', { name: 'Delete' });
  await remove.waitFor();
  await fixture.screenshot(ann, 'delete');
  await until(true, async () => JSON.stringify(await ann.storedData()).includes('old-'));
  await remove.click();
  await ann.row('Bob').waitFor({ state: 'detached' });
  await until(false, async () => JSON.stringify(await ann.storedData()).includes('old-'));

  await bob.says(conversation_id, 'new-1');
  await ann.opens('Bob');
  await ann.sees('new-1');
  assert.deepEqual(await ann.reads(/(?:old|new)-\d/g), ['new-1']);
  await page.getByRole('region', { name: 'Bob' }).getByRole('link', { name: 'Bob' }).click();
  await page.getByRole('switch', { name: 'Notifications', checked: false }).waitFor();
  await fixture.screenshot(ann, 'mute-settings');
  await page.clock.setSystemTime(Date.now() + 3_601_000);
  await page.getByRole('switch', { name: 'Notifications', checked: true }).waitFor();
});

browserTest('an admin mentions @all silently, and slow mode keeps a member’s text', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann'), await fixture.person('Bob')];
  const group = await fixture.group('Choir', ann, bob);
  await ann.opens('Choir');
  await ann.begins('Rehearsal, @');
  await ann.page.getByRole('option', { name: 'Bob' }).waitFor();
  await fixture.screenshot(ann, 'mention-all');
  await ann.page.getByRole('option', { name: '@all' }).click();
  await ann.page.getByRole('button', { name: 'Send' }).click({ button: 'right' });
  await ann.page.getByRole('menu').waitFor();
  await fixture.screenshot(ann, 'send-menu');
  await choose(ann, 'Send without sound');
  await bob.row('Choir').getByTitle('You were mentioned').waitFor();
  assert.equal((await bob.dialog(group)).state.last.body.silent, true);

  await ann.page.getByRole('region', { name: 'Choir' }).getByRole('link', { name: 'Choir' }).click();
  await ann.page.getByRole('button', { name: 'Permissions' }).click();
  const slowMode = ann.page.getByRole('combobox', { name: 'Slow mode' });
  await slowMode.selectOption('1 hour');
  await until(3600, async () => (await bob.dialog(group)).info.slow_mode_seconds);
  await bob.opens('Choir');
  await bob.writes('first');
  await bob.page
    .getByRole('timer')
    .getByText(/again in 5\d:/)
    .waitFor();
  await bob.begins('second');
  await bob.field.press('Enter');
  await fixture.screenshot(bob, 'slow-mode');
  await slowMode.selectOption('Off');
  await bob.page.getByRole('timer').waitFor({ state: 'detached' });
  assert.equal(await bob.field.inputValue(), 'second');
  await bob.field.press('Enter');
  await until('second', async () => (await ann.dialog(group)).state.last.body.content.text.text);
});

browserTest('typing goes to the open chat, and Back closes a sheet without leaving it', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const { page } = ann;
  await bob.says(talk, 'Where?');
  for (let i = 0; i < 15; i++) await fixture.group(`Group ${i}`, ann);
  await until('write', () => page.evaluate(() => document.activeElement.id));
  await page.keyboard.type('At the');
  await ann.log.getByText('Where?').click();
  await page.keyboard.type(' mill');
  await ann.opens('Bob');
  await page.keyboard.type(', maybe?');
  assert.equal(await ann.field.inputValue(), 'At the mill, maybe?');

  const sheet = page.getByRole('dialog', { name: 'Forward' });
  await ann.chooses('Forward', 'Where?');
  assert.equal((await sheet.locator('label', { has: page.getByRole('searchbox') }).boundingBox()).height, 36);
  await page.evaluate(() => history.back());
  await sheet.waitFor({ state: 'detached' });
  await ann.sees('Where?');

  await page.getByRole('button', { name: 'Add', exact: true }).click();
  await page.getByRole('menu').waitFor();
  await page.evaluate(() => history.back());
  await page.getByRole('menu').waitFor({ state: 'detached' });

  // After its Close button closes a sheet, a single Back leaves the chat.
  await ann.chooses('Forward', 'Where?');
  await sheet.getByRole('button', { name: 'Close' }).click();
  await page.evaluate(() => history.back());
  await page.getByRole('heading', { name: 'Select a chat' }).waitFor();
});
