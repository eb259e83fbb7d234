// Tests that the client offers nothing that the policy leaves to the app's backend.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
import { choosesInChatMenu, confirms, setsTimer, sheet, twoUsers } from './encryption-actions.mjs';
import { FakeModel } from './fake-model.mjs';
import { until } from './fixture.mjs';
import { Server } from './server.mjs';
import { goTo } from './staff-actions.mjs';

const keys = ['users_create_chats', 'users_change_members', 'users_change_profiles'];

browserTest('embedded: even an owner is not offered what only the backend may do', async (fixture) => {
  fixture.server = await Server.start();
  const [ann, bob] = [await fixture.person('Ann'), await fixture.apiUser('Bob')];
  const group = await fixture.group('Booking 17', ann, bob);
  const { page } = ann;
  const reserved = /^(New chat|Edit$|Add members|Copy invite link|Invite|Delete group|Leave group|Roles$|Removed$)/;
  const offered = () => page.getByRole('button', { name: reserved }).allInnerTexts();
  await goTo(page, `#/c/${group}/details`);
  await page.getByRole('button', { name: 'Delete group' }).waitFor();

  fixture.server.settings = keys.map((key) => `tenants.demo.policy.${key}=false`);
  ann.link.cut();
  await fixture.server.killAndRestart();
  ann.link.restore();
  await until([], offered);
  await page.getByRole('button', { name: /^Bob/ }).click();
  const profile = page.getByRole('dialog');
  await profile.getByRole('button', { name: 'Block' }).waitFor();
  assert.doesNotMatch(await profile.innerText(), /message|friend|Follow$/im);

  await page.keyboard.press('Escape');
  await goTo(page, '#/settings/profile');
  await page.getByText('cannot be changed here').waitFor();
  assert.equal(await page.getByRole('textbox').count(), 0);
});

browserTest('embedded: an assistant is not offered if users cannot create chats', async (fixture) => {
  fixture.model = await FakeModel.start();
  const assistant = [`url=${fixture.model.url}`, 'model=tern', 'name=Sage'].map((s) => `assistants.sage.${s}`);
  fixture.server = await Server.start('tenants.demo.policy.users_create_chats=false', ...assistant);
  const ann = await fixture.person('Ann');
  const { page } = ann;
  await goTo(page, '#/ask/assistant~sage');
  await page.getByText('You can’t start a chat with this assistant').waitFor();
  const offers = page.getByRole('link', { name: /^Sage/ }).or(page.getByRole('button', { name: /^Agree/ }));
  assert.equal(await offers.count(), 0);
});

browserTest('embedded: a first visit offers no new chat while it is still connecting', async (fixture) => {
  fixture.server = await Server.start(...keys.map((key) => `tenants.demo.policy.${key}=false`));
  const { page, link, token } = await fixture.signedOutDevice({ name: 'Ann', id: 'ann', server: fixture.server });
  await page.goto('about:blank');
  await page.routeWebSocket(/./, () => {}); // The socket opens, and never answers.
  await page.goto(`${link.url}/#token=${token}`);
  await page.getByRole('heading', { name: 'Chats' }).waitFor();
  assert.equal(await page.getByRole('button', { name: /^New chat/ }).count(), 0);
});

browserTest('embedded: a secret chat is read-only if users can no longer create chats', async (fixture) => {
  const [ann, bob] = await twoUsers(fixture);
  await fixture.direct(ann, bob);
  await ann.opens('Bob');
  await choosesInChatMenu(ann, 'Start secret chat');
  await ann.page.getByText('Stored on only two devices').waitFor();
  await ann.writes('A secret');
  await bob.row('A secret').waitFor();
  await setsTimer(ann, '1 day');

  fixture.server.settings.push('tenants.demo.policy.users_create_chats=false');
  ann.refusals.push(403); // Her device still tries to tell Bob about the timer and the end of the chat.
  await bob.closesPage();
  ann.link.cut();
  await fixture.server.killAndRestart();
  ann.link.restore();
  await ann.page.getByText('Secret chats are turned off').waitFor();
  assert.equal(await ann.field.count(), 0);
  assert.equal(await ann.page.getByText('New messages self-destruct').count(), 0);

  const assertMenuOmits = async (name) => {
    await ann.page.getByRole('menuitem').first().waitFor();
    assert.deepEqual(await ann.page.getByRole('menuitem', { name }).allInnerTexts(), []);
  };
  await ann.log.getByText('A secret', { exact: true }).click({ button: 'right' });
  await assertMenuOmits(/Reply|Edit|Delete/);
  await ann.page.keyboard.press('Escape');
  await ann.page.getByRole('button', { name: 'More', exact: true }).click();
  await assertMenuOmits(/timer|Clear/);
  await ann.page.getByRole('menuitem', { name: 'End secret chat' }).click();
  await sheet(ann).getByText('deleted from this device').waitFor();
  await confirms(ann, 'Delete');
  await ann.row('A secret').waitFor({ state: 'detached' });
});
