// Tests the app's frame: its tabs, its name, the side panel and the appearance settings.

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { browserTest } from './browser-test.mjs';
import { until } from './fixture.mjs';
import { Server } from './server.mjs';

const icon = fileURLToPath(new URL('../public/art/icon-512.png', import.meta.url));

browserTest('a standard server has the operator’s name, and only the features that it offers', async (fixture) => {
  fixture.server = await Server.start(
    'tenants.demo.profile=standard',
    'tenants.demo.policy.tribes=false',
    'branding.name=Harbor Club',
    `branding.icon=${icon}`,
  );
  const { ann } = await fixture.chat();
  const { page } = ann;
  await until('Harbor Club', () => page.title());
  assert.match(await page.locator('link[rel=icon]').getAttribute('href'), /^\/art\/icon-\w{16}/);

  await page.getByRole('button', { name: 'New chat' }).click();
  await page.getByRole('button', { name: 'New room' }).waitFor();
  assert.equal(await page.getByRole('button', { name: /New tribe|Your page/ }).count(), 0);
  await page.keyboard.press('Escape');
  const tabs = page.getByRole('navigation', { name: 'Harbor Club' }).getByRole('link');
  assert.equal(await tabs.filter({ hasText: /Tribes|Ask|Nearby/ }).count(), 0);

  await page.getByRole('region', { name: 'Bob', exact: true }).getByRole('heading', { name: 'Bob' }).click();
  await page.getByRole('button', { name: 'Add to contacts' }).waitFor();
  assert.equal(await page.getByRole('button', { name: /Add friend|Follow/ }).count(), 0);
});

browserTest('details open beside the chat, or cover it without marking new messages as read', async (fixture) => {
  const { ann, bob, talk } = await fixture.chat();
  const { page } = ann;
  const details = page.getByRole('region', { name: 'About Bob' });
  await page.getByRole('region', { name: 'Bob', exact: true }).getByRole('heading', { name: 'Bob' }).click();
  await details.getByRole('button', { name: 'Voice call' }).waitFor();
  await bob.says(talk, 'beside');
  await ann.sees('beside');
  await until('Kith', () => page.title());

  await page.setViewportSize({ width: 390, height: 780 });
  await details.getByRole('link', { name: 'Back' }).waitFor();
  await bob.says(talk, 'behind');
  await page.getByText('behind').last().waitFor({ state: 'attached' });
  await bob.says(talk, 'further behind');
  await until('(1) Kith', () => page.title());
  await page.keyboard.press('Escape');
  await ann.sees('further behind');
  await until('Kith', () => page.title());
});

browserTest('the send key can be Ctrl+Enter, and times follow the browser’s locale', async (fixture) => {
  const [ann, bob] = [await fixture.person('Ann', { locale: 'en-US' }), await fixture.apiUser('Bob')];
  const talk = await fixture.direct(ann, bob);
  await ann.page.goto(`${ann.link.url}/#/settings/appearance`);
  await ann.page.getByLabel('Send with').selectOption('ctrl-enter');
  await ann.page.goto(`${ann.link.url}/#/c/${talk}`);
  await ann.field.pressSequentially('one\ntwo');
  assert.equal(await ann.field.inputValue(), 'one\ntwo');
  await ann.field.press('Control+Enter');
  await ann.log.getByText(/^\d+:\d\d\s[AP]M$/).waitFor();
});

browserTest('a long chat list draws few rows, and keeps its keys and its place', async (fixture) => {
  const count = 100;
  const owner = await fixture.apiUser('Ann');
  await fixture.manyChats(owner, count);
  const ann = await fixture.device(owner, 'laptop'); // It opens afterwards, so that no new message reorders the list.
  const { page } = ann;
  const row = (position) => ann.chats.locator(`li[aria-posinset="${position}"][aria-setsize="${count}"] a`);
  const focusedPosition = () => page.evaluate(() => Number(document.activeElement.closest('li')?.ariaPosInSet));
  await row(count).waitFor();
  assert.ok((await ann.chats.getByRole('listitem').count()) < 30);

  await row(1).focus();
  await page.keyboard.press('End');
  assert.equal(await focusedPosition(), count);
  for (let i = 0; i < 40; i++) await page.keyboard.press('ArrowUp');
  assert.equal(await focusedPosition(), count - 40);
  await row(count - 44).waitFor();
  assert.ok((await ann.chats.getByRole('listitem').count()) < 40);

  const { y } = await row(count - 40).boundingBox();
  await page.getByRole('link', { name: 'People', exact: true }).click();
  await ann.chats.waitFor({ state: 'detached' });
  await page.goBack();
  await until(y, async () => (await row(count - 40).boundingBox()).y);
});
