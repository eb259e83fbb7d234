// Tests that the client offers nothing that the policy leaves to the app's backend.

import assert from 'node:assert/strict';
import { browserTest } from './browser-test.mjs';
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
